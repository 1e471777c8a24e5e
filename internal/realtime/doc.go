// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package realtime keeps a daemon responsive while the machine is short of memory or CPU time.
//
// A [Protector] locks a daemon's memory and gives the daemon real-time priority. It is meant for daemons that
// would cause a watchdog reset if they stalled. The daemon's priority is always lower than the priority of
// messagingd, and drops to normal during long computations. If the daemon starts a program with [StartProcess],
// the program inherits neither the priority nor the memory lock. ADR 31 gives the reasons.
//
// Both settings apply to the whole process, so a process may have only one Protector. All functions
// and methods are safe for concurrent use.
package realtime
