// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire defines and encodes the messages that controllers exchange in the process group "crmd". All
// controllers receive every message in the same order. If a message is meant for a single controller, the
// message's To field names the recipient.
//
// # Versions
//
// Controllers of different releases can work in one cluster. Each controller supports the protocol versions from
// [Oldest] to [Newest], and [Encode] adds that range to its votes and join messages. The group uses the highest
// version that all members support:
//
//	var group wire.Speakers
//	group.Members(change.Members)         // at each configuration change
//	group.Heard(from, vote.Speaks)        // for each Vote, Offer, JoinRequest and JoinAck
//	m.V = group.Version()                 // for each message that is sent
//	if group.Version() >= 5 { … }         // before using a feature of version 5
//	why := request.Speaks.Refusal(name)   // the DC refuses a node without a common version
//
// To add a message type or a field, give it the tag since:"N", where N is the value of Newest. If the latest
// published release already supports that version, increment Newest first.
//
// While any member lacks support for version N, Encode omits a new field and returns [ErrLater] for a new message
// type. The sender therefore needs a fallback.
//
// Vote, NewRound, Force, Offer, Announce, JoinRequest and JoinAck are exchanged before a version is agreed. They
// always have version 1, regardless of V, so that every release can read them. Their fields keep their meaning, and
// new fields are always sent.
//
// When a controller joins the group, the existing members do not learn its versions at once. Until they do, they
// might send messages in a version that the new controller does not support. The new controller discards those
// messages, and receives the current state during its join.
//
// A member without a common version cannot join, and only its handshake messages are read. If it is older, it loses every
// election (see [Outvote]), and the cluster waits for its upgrade (see [Speakers.Older]).
package wire
