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
// [Least] recommends twice the longest gap, and [Short] warns about a timeout below 1.5 times that
// gap. The Linux-HA FAQ gives the same rule for Heartbeat's deadtime setting under heavy load. The
// rule is a compromise: a few weeks of observation do not show the worst case, but a longer timeout
// delays the detection of every real failure.
//
// Raising the token timeout makes all gaps longer, because an idle ring then holds the token longer. The warning
// threshold (1.5 times the longest gap) is lower than the recommendation (twice that gap), so that following the
// recommendation does not trigger another warning.
package tokengap
