// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nodes tracks the lifecycle of cluster nodes and remote nodes. Each node has one [Record], and the
// record's [State] changes only through [Record.Apply], which consults one transition table.
//
// Every controller keeps its own [Registry], whether or not the controller is the DC. The controller updates the
// registry with information from the ring, the controllers' process group ("the group") and the CIB. When a
// controller becomes the DC, it therefore already has a record of each node.
//
// A node is "cut off" if a fence device has revoked its access to storage or the network and left the machine running.
//
// The table maintains these invariants:
//
//   - A node counts as fenced only after a fencing was confirmed. A clean exit is not enough, and neither is an
//     entry in the fencing history.
//   - A node stops counting as fenced as soon as it shows a sign of life. If the node is lost again, the earlier
//     fencing is ignored.
//   - The record of an absent node is marked as unverified once the node could have joined another partition.
//     The DC never skips a fencing on the basis of an unverified record. If the CIB contradicts such a record, the
//     CIB takes precedence.
//   - A stricter rule applies if other nodes might have had quorum without this controller. A node then stops
//     counting as down as soon as the node's entry disappears from the CIB.
//
// An incarnation is one boot of a machine, identified by the kernel's boot ID. Older releases and nodes that
// share a kernel report no boot ID; see [Record.BootedAt] for what is assumed about them.
//
// The package is pure: it has no clock and does no I/O. It is not safe for concurrent use.
package nodes
