// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package devices is a controller's use of the fence devices on its own node. It runs the DC's jobs (ADR 47), checks the devices
// periodically, asks them about silent members (ADR 44) and about this node's own disks (ADR 30), and records this node's
// reservation keys. It performs no I/O.
package devices
