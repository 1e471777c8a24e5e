// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package selfstop plans how a node stops its resources without a DC. The package performs no I/O.
//
// The package runs the real scheduler on a CIB in which the node is the only member and is in standby. The stops
// therefore have the same parameters, timeouts, order, demotions and notifications as stops that a DC orders.
package selfstop
