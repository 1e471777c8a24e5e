// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quorum counts votes and decides whether this partition is quorate.
//
// [Core] is a pure state machine. After each membership change, every node multicasts
// its votes, its expected votes and its state ([Info]). Once the Info of every member
// has arrived, which happens at the same point in the total order on all nodes, each
// node computes the same result. The rules are those of corosync's votequorum:
// expected_votes and its tracking, two_node, wait_for_all, auto_tie_breaker,
// last_man_standing, allow_downscale and a quorum device.
//
// Unlike in corosync, the tie breaker and lowered expected votes are part of a [Rule],
// which changes only after all members of a quorate partition have confirmed the change.
// A partition must satisfy the most recent rule that any of its members remembers, and
// any change that was interrupted.
//
// After a network split, the old view stays in effect until the split is detected.
// Fencing closes that gap. So does a [Lease], for programs that check quorum before
// they act.
package quorum
