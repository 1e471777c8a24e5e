// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fencer runs one action of one fence device on this machine. It checks that the device can fence the
// target, and retries a failed action until its timeout. Package fencing decides which node runs which device.
package fencer
