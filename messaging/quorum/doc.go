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
// Unlike corosync, Quorate makes the nodes agree explicitly on the tie breaker and on any reduction of the
// expected votes. Such an agreement is called a [Rule]. A new rule takes effect only after all members of a
// quorate partition have confirmed it. To be quorate, a partition must have enough votes under the newest rule
// that is known to any of its members. If a ring change interrupted the confirmation of a proposed rule, the
// partition needs enough votes under the proposed rule too.
//
// After a network split, a node keeps its old quorum view until it detects the split. Two partitions can therefore
// both report quorum for a short time. Fencing makes this overlap safe. A [Lease] makes the overlap safe for
// programs that check quorum before they act.
package quorum
