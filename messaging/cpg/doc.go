// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cpg implements closed process groups as a pure state machine.
//
// Every change to a group is an ordered message. A join, a leave or the exit of a
// process takes effect when its message is delivered, at the same point in the total
// order on every node. [Core] turns the ring's deliveries and configuration changes
// into [messaging.Event] values for the local members.
//
// # Ring changes
//
// Each regular configuration starts a synchronization round, in which every node sends one sync message. The
// message contains the ring ID, the node's local members and opaque data from the layer above (the votes). The
// round ends when the sync messages of all nodes have been delivered. That happens at the same point in the total
// order on every node.
//
// At the end of the round, each group gets a single membership change. In that change, the members on lost nodes
// leave (NodeDown), and the members on new nodes join (NodeUp). Another ring change can interrupt a round. The
// members on the new nodes then do not join until the next round ends.
//
// During a round, the ring layer of each node sends only the node's sync message. It holds back all other messages
// until the round has ended on that node (totem.Config.HoldForSync). As a result, only sync messages are delivered
// during a round, and this package never has to queue a message.
//
// If a node sends anything other than a sync message during a round, or sends a sync message that cannot be
// decoded, the core emits a [Refused] action. All nodes receive the same bytes at the same point in the total
// order, so all nodes refuse the sender. The round then never ends, and the layer above must exclude the sender
// from the ring.
//
// These rules guarantee virtual synchrony. Suppose that two members see the same two consecutive
// changes of their group, and that the second change has the same Joined and Left lists for both.
// The members have then seen the same messages between those changes.
//
// # Message format
//
// Messages use a small fixed header instead of msgpack, because the header is parsed for every message. The header
// has two fields: the message kind, and the client ID, which is encoded as a varint. The body follows the header.
// All counts and lengths are checked before memory is allocated.
package cpg
