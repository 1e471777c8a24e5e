// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package tokengap records the longest times that a node has waited for the token and
// recommends a token timeout based on them.
//
// The engine feeds a [Record] with monotonic timestamps; the package has no clock of
// its own. A Record keeps the longest gap overall and the longest gap in each recent
// hour.
//
// # Choosing the timeout
//
// [Least] recommends twice the longest gap, and [Short] warns about a timeout below 1.5
// times that gap. This is the rule that the Linux-HA FAQ gives for heartbeat's deadtime
// under heavy load, which involves the same trade-off: a few weeks of observation do
// not show the worst case, but a longer timeout delays the detection of every real
// failure. The margin between the two factors also prevents repeated advice. A longer
// timeout makes an idle ring hold the token longer, which lengthens all gaps.
package tokengap
