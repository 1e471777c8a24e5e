// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package judge checks the cluster's five guarantees against a log of what really
// happened. It never relies on the status that the cluster itself reports.
//
// Resource agents, the power switch and the fault injector append [Event] lines to one
// log, and a [Judge] reads the lines in order. The judge is a pure state machine: it has
// no clock and does no I/O. It is not safe for concurrent use.
package judge
