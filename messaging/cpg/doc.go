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
// Each regular configuration starts a synchronization round, in which every node sends
// one sync message. The message contains the ring ID, the node's local members and
// opaque data from the layer above (the votes). The round ends when the sync messages
// of all nodes have been delivered, which is at the same point on every node. Each
// group then gets a single change in which the members on lost nodes leave (NodeDown)
// and the members on new nodes join (NodeUp). If the next configuration arrives before
// a round ends, the nodes that were new in that round remain unknown, and their members
// join at the end of the next round.
//
// On each node, the ring layer holds back all messages other than the sync message until the round has ended on
// that node (totem.Config.HoldForSync). Only sync messages are therefore delivered during a round, and this
// package never has to queue a message.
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
// Messages use a small fixed header instead of msgpack, because the header is parsed
// for every message. It consists of the kind and the client ID as a varint, and is
// followed by the body. All counts and lengths are checked before memory is allocated.
package cpg
