// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package election decides which controller is the DC.
//
// The election is deterministic because of virtual synchrony: all controllers see the same membership changes and
// votes in the same order. A round begins when a member joins or a controller calls for a new round. Every member
// then multicasts one vote that names the round. Once all votes have arrived, every member decides from the same
// votes at the same point of the message order. An existing DC keeps its role. If there are two DCs or none, the
// best candidate wins.
//
// When members leave and none join, the votes of the round remain valid. All members therefore know the successor
// of a lost DC without exchanging a message. The exception is a round that [Election.Force] decided while a vote
// was missing. In that case, either the member whose vote is missing has to vote, or the decision has to be forced
// again.
//
// Candidates are ranked by the lowest feature set, then the longest uptime, then the name that sorts first
// (ignoring case), and finally the lowest node ID.
package election
