// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package realtime keeps a daemon responsive while the machine is short of memory or CPU time.
//
// A [Protector] locks a daemon's memory and gives the daemon real-time priority. It is meant for daemons that must
// stay responsive for a watchdog to be fed. The daemon's priority is always lower than that of messagingd, and
// drops to normal during long computations. Programs that the daemon starts with [StartProcess] inherit neither
// the priority nor the memory lock. ADR 31 gives the reasons.
//
// Both settings apply to the whole process, so a process may have only one Protector. All functions
// and methods are safe for concurrent use.
package realtime
