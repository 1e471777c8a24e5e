// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire defines the messages that controllers exchange in the process group "crmd", and their encoding. All
// controllers receive every message in the same order. A message for a single controller names it in the field To.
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
//	if group.Version() >= 2 { … }         // before using a feature of version 2
//	why := request.Speaks.Refusal(name)   // the DC refuses a node without a common version
//
// To add a message type or a field, give it the tag since:"N", where N is the value of Newest. If the latest
// published release already supports that version, increment Newest first.
//
// As long as any member does not support version N, Encode omits the new field, and returns [ErrLater] for the new
// message type. The sender therefore needs a fallback. Alternatively, the sender may set the message's V field to
// N, if the newer members can act on the message without the older members. The older members then drop the
// message. [Outage] and [Management] are sent that way.
//
// Vote, NewRound, Force, Offer, Announce, JoinRequest and JoinAck are exchanged before a version is agreed. They
// always have version 1, regardless of V, so that every release can read them. Their fields are never removed, and
// new fields are always sent.
//
// Until the members notice a joining controller, they may send messages in a version that is too
// new for it. The joining controller drops those messages, and the join then brings it up to date.
package wire
