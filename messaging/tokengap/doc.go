// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package tokengap records the longest times that a node has waited for the token and
// recommends a token timeout based on them.
//
// A gap is the time that a node waits between two visits of the token. A [Record] keeps the longest gap overall
// and the longest gap in each recent hour. The package has no clock of its own, so the caller passes monotonic
// timestamps to the Record.
//
// # Choosing the timeout
//
// The function [Least] recommends a timeout of twice the longest gap. The function [Short] warns about a timeout
// of less than 1.5 times the longest gap. The Linux-HA FAQ gives the same rule for Heartbeat's deadtime setting
// under heavy load.
//
// The rule is a compromise. A safety margin is needed, because a few weeks of observation do not show the worst
// case. The margin must be small, because a longer timeout delays the detection of every real failure.
//
// Raising the token timeout also makes the gaps longer, because the members of an idle ring then hold the token
// longer. An administrator who follows the recommendation should not get another warning as a result. The warning
// threshold (1.5 times the longest gap) is therefore lower than the recommended timeout (twice the longest gap).
package tokengap
