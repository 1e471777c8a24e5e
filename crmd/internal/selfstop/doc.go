// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package selfstop plans how a node stops its resources without a DC. It is pure.
//
// It asks the real scheduler what it would do if the node were alone and in standby, so the
// parameters, timeouts, order, demotions and notifications are those of any other stop.
package selfstop
