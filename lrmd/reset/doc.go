// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package reset restarts the machine at once, without stopping or writing
// anything: for a node that must not go on. It owns the watchdog, and watches the
// node's mailboxes on SBD disks.
package reset
