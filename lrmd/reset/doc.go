// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package reset reboots the machine immediately, without stopping services or syncing
// disks, when the node must not keep running. It also owns the watchdog and monitors the
// node's slots on SBD disks.
package reset
