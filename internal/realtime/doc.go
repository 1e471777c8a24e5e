// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package realtime keeps a daemon responsive while the machine is short of memory or CPU time.
//
// A [Protector] gives locked memory and real-time priority to a daemon on which the feeding of a
// watchdog depends. The daemon always ranks below messagingd, and loses the priority during long
// computations. Programs that it starts with [StartProcess] inherit neither the priority nor the
// memory lock. ADR 31 gives the reasons.
//
// Both settings apply to the whole process, so a process may have only one Protector. All functions
// and methods are safe for concurrent use.
package realtime
