// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package roll decides whether a resource may be activated on a machine (ADR 47). A machine that nobody can account for
// counts as running everything, so forgetting is always safe.
//
// A round begins with each change of the controllers' group. Each member reports what its executor holds, and what it
// knows about the other machines. Once every cluster node is accounted for, the members send Ready, and the round is open
// when all of them have. Every member computes the same table of holds from the round's messages, and grants a claim only
// if the table has room for it.
//
// The safety argument has three invariants:
//
//   - (a) Whatever an executor has started or found is in its holds; see package hold.
//   - (b) If a node remembers that a machine is away, that machine is untrusted and holds no more than is remembered.
//   - (c) In an open round, the table is an upper bound on all holds.
//
// A node gains trust or a claim only in an open round. Every other node has then either sent Ready in that round, after it
// forgot the node, or has been fenced or has left, and so has forgotten everything. A remote node is always away, and gains
// a claim only after all members have stored it. That gives (b). The reports, the permits and (b) give (c), and (c) means
// that no resource runs on too many machines.
//
// The caller must provide four things:
//
//   - The members of a round receive prefixes of one sequence of messages, which keeps the order of each sender. All
//     nodes see their rounds in the same order.
//   - With more than two nodes, two rounds never have quorum at once; see [Member.ConfirmQuorum].
//   - A successful fencing has erased the target's [Memory], by a reset or by [Member.Distrust]. A node that survives
//     its fencing has no holds or permits, or has lost the access that they need. It calls [Member.Restart] only after an
//     echo through the group has renewed its lease.
//   - A live migration fails if its target has been reset since the target pinned the resource.
//
// The package is pure, and not safe for concurrent use.
package roll
