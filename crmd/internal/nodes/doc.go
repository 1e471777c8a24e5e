// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nodes tracks the lifecycle of cluster nodes and remote nodes. Each node has one [Record], and the
// record's [State] changes only through [Record.Apply], which consults one transition table.
//
// Every controller keeps its own [Registry] and feeds it from the ring, the controllers' process group ("the group")
// and the CIB. A new DC therefore starts with the records that it kept as an ordinary member.
//
// A node is "cut off" if a fence device has revoked its access to storage or the network and left the machine running.
//
// The table maintains these invariants:
//
//   - A node counts as fenced only after a fencing was confirmed. Neither a clean exit nor the fencing history
//     leads to that state.
//   - A node stops counting as fenced as soon as it shows a sign of life. The same fencing never counts again.
//   - The record of an absent node is marked as unverified once the node could have joined another partition.
//     An unverified record never makes fencing unnecessary. If the CIB contradicts such a record, the CIB wins.
//   - If other nodes may have had quorum without this controller, a node's record stops showing the node as down
//     when the CIB no longer has an entry for the node.
//
// An incarnation is one boot of a machine, identified by the kernel's boot ID. Older releases and nodes that
// share a kernel report no boot ID; see [Record.BootedAt] for what is assumed about them.
//
// The package is pure: it has no clock and does no I/O. It is not safe for concurrent use.
package nodes
