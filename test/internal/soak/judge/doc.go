// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package judge checks the five guarantees against a log of what really happened
// in a cluster. It never uses the cluster's own account.
//
// Resource agents, the power switch and the fault injector append [Event] lines to
// one log, and a [Judge] reads them in that order. The judge is a pure core: it has
// no clock and does no I/O. It is not safe for concurrent use.
package judge
