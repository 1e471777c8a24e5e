// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package totem implements the Totem single-ring protocol, which provides membership
// and totally ordered multicast with extended virtual synchrony. It is a pure state
// machine.
//
// # Model
//
// The members of a ring pass a token around in the order of their node IDs. The token
// holder assigns sequence numbers to its queued messages and multicasts them, and every
// member delivers messages in sequence order. When the token is lost or a node outside
// the ring is heard, the members go through four states:
//
//   - gather: agree on the next membership;
//   - commit: exchange how much of the old ring's traffic each member has received;
//   - recovery: retransmit the old ring's messages that some members are missing;
//   - operational: install the new ring and resume normal operation.
//
// [Core.Step] takes an event and returns actions, which the caller must execute in order. The code also refers to
// the caller as "the shell". A Core uses no goroutines, clocks, randomness or I/O, so the same events always
// produce the same actions. A Core is not safe for concurrent use.
//
// # Guarantees
//
// A message is delivered at most once, and only if it was sent. Any two nodes deliver
// their common messages in the same order. A node delivers its own messages unless it
// crashes. Nodes that move together from one configuration to the next have delivered
// the same messages in between. A message is delivered whole, either in the
// configuration in which it was sent or in the following transitional configuration. If
// only some fragments of a message were sent before a configuration change, the whole
// message is sent again in the next configuration. On each node, ring IDs increase
// monotonically, even across restarts, and a ring ID identifies exactly one member
// list.
//
// # Differences from corosync
//
//   - Sequence numbers are 64 bits wide.
//   - Messages are stored by ring ID.
//   - A node delivers its own messages without using the network.
//   - Only accepted tokens update the counters.
//   - Recovered messages are added to the old ring's message set as they arrive.
//   - In recovery, a message is retransmitted by the lowest member known to have it.
//   - Evidence that a node is dead ([SuspectDown]) avoids the consensus timeout.
//   - Limits that count token rotations also require a minimum time to pass.
//
// The package knows nothing about links, keys, groups, votes or configuration files.
package totem
