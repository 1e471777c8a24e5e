// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package disk implements a quorum disk: arbitration through a file or block device
// that all nodes share, for clusters that have no machine for an arbitration server.
//
// The disk has a leader block and one slot per node. At most one node is the leader, and the members of the
// leader's ring have the device's vote. [Core] is a pure state machine. Its inputs are the blocks that were read,
// the start and end time of each write, membership changes and the results of heuristics. Its outputs are writes
// and votes.
//
// Leadership is a lease (the "delta lease" of Chockler and Malkhi). Each node uses only
// its own clock, and the clocks need only run at similar rates. Let T be Interval ×
// Misses, and let D be T/4.
//
//   - The leader rewrites the leader block every interval. Its lease lasts for T from the start of
//     its last successful write. A write that takes longer than D counts as failed, even if it
//     reaches the disk. An expired lease cannot be renewed and must be claimed again.
//   - A node may claim the leadership once it has seen the leader block unchanged for T + D, plus a
//     margin for clock drift. Its last read and the write of its claim together must take at most
//     D. The node then waits for 2D, and becomes the leader if the block still holds its claim.
//   - Every other node compares consecutive reads of the leader block. If the block has changed, the node trusts the
//     leader for T from the start of the earlier read. The two reads must be less than 2D apart, because the change
//     could be a delayed write from a former leader. Before such a delayed write arrived, the current leader's claim
//     had been on the disk for 2D. A node that reads often enough has therefore seen the claim and its higher term
//     number, and ignores the delayed write.
//
// These rules ensure that all nodes stop trusting a leader before the next leader takes over. A partly written
// (torn) block fails its checksum, and does not count as a write by any node. A node gets no vote from a disk that
// hangs or fails. Every node other than the leader notices such a failure within 2D.
//
// A leader steps down if its heuristics fail, or if the slots on the disk show that another partition is larger
// than the leader's partition.
//
// After a network split, the leader does not give the vote to its own new ring at once. It waits until its
// heuristics have passed in the new ring, and until the other nodes cannot form a larger partition.
//
// If a node stops writing its slot, the leader lists that node as evicted in the leader block. An evicted node
// does not get the vote until it writes its slot again and the leader has seen the write.
package disk
