// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nodes tracks the lifecycle of cluster nodes and remote nodes. Each node has one
// [Record], and the record's [State] changes only through [Record.Apply], which consults one
// transition table.
//
// Every controller keeps its own [Registry], whether or not the controller is the DC. The
// controller updates the registry with information from the ring, the controllers' process
// group ("the group") and the CIB. When a controller becomes the DC, it therefore already has
// a record of each node.
//
// A node is "cut off" if a fence device has revoked its access to storage or the network and
// left the machine running.
//
// The table maintains these invariants:
//
//   - A node counts as fenced only after a fencing was confirmed. A clean exit is not enough, and neither is an
//     entry in the fencing history.
//   - A node stops counting as fenced as soon as it shows a sign of life. If the node is lost again, the earlier
//     fencing is ignored.
//   - If an absent node could have joined another partition, its record is marked as unverified. The DC does not
//     rely on an unverified record to skip a fencing. If the CIB shows the node as a member, the CIB overrides the
//     unverified record.
//   - If other nodes might have had quorum without this controller, it takes even less to override a record. The
//     node then also stops counting as down when its entry disappears from the CIB.
//
// An incarnation is one boot of a machine, identified by the kernel's boot ID. Nodes that share a kernel
// report no boot ID; see [Record.BootedAt] for what is assumed about them.
//
// The package is pure: it has no clock and does no I/O. It is not safe for concurrent use.
package nodes
