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
// When members leave and none join, the votes of the round remain valid. If the DC leaves, all members can
// therefore compute its successor without exchanging a message. This does not work if a vote is missing because
// [Election.Force] decided the round. The successor is then chosen only when the missing vote arrives, or when
// Force is called again.
//
// Candidates are ranked by the lowest feature set, then the longest uptime, then the name that sorts first
// (ignoring case), and finally the lowest node ID.
package election
