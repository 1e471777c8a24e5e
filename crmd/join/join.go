// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package join

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// Phase is a member's progress through the join protocol.
type Phase int

// These are the join phases. They have the same names as in Pacemaker.
const (
	None       Phase = iota
	Welcomed         // the DC has sent an offer
	Integrated       // the member has requested to join
	Finalized        // the DC has accepted the request
	Confirmed        // the member has sent its resource history and is now a full cluster member
	Nacked           // the DC has rejected the request
)

// String returns the name of the phase in lower case.
func (p Phase) String() string {
	return [...]string{"none", "welcomed", "integrated", "finalized", "confirmed", "nacked"}[p]
}

type member struct {
	phase Phase
	round int
}

// A Round tracks the join phase of each member on the DC.
type Round struct {
	id      int
	members map[messaging.MemberID]*member
}

// New returns a Round with no members. id is the last join ID that was used.
func New(id int) *Round { return &Round{id: id, members: map[messaging.MemberID]*member{}} }

// ID returns the join ID of the latest offer.
func (r *Round) ID() int { return r.id }

// Offer starts a new round for the given members and returns its join ID. Other members keep their phase.
func (r *Round) Offer(to []messaging.MemberID) int {
	r.id++
	for _, m := range to {
		r.members[m] = &member{phase: Welcomed, round: r.id}
	}
	return r.id
}

// Request records that a member answered the offer. It reports whether the answer was expected and belongs to the
// member's current round.
func (r *Round) Request(from messaging.MemberID, id int) bool {
	return r.step(from, id, Welcomed, Integrated)
}

// Finalize accepts a member's join request. It reports whether the member had a pending request.
func (r *Round) Finalize(m messaging.MemberID) bool {
	x := r.members[m]
	return x != nil && r.step(m, x.round, Integrated, Finalized)
}

// Refuse rejects a member's join request. It reports whether the member had a pending request.
func (r *Round) Refuse(m messaging.MemberID) bool {
	x := r.members[m]
	return x != nil && r.step(m, x.round, Integrated, Nacked)
}

// Confirm records that a member has confirmed its join. It reports whether the confirmation was expected.
func (r *Round) Confirm(from messaging.MemberID, id int) bool {
	return r.step(from, id, Finalized, Confirmed)
}

func (r *Round) step(m messaging.MemberID, id int, from, to Phase) bool {
	x := r.members[m]
	if x == nil || x.round != id || x.phase != from {
		return false
	}
	x.phase = to
	return true
}

// Remove forgets a member that left.
func (r *Round) Remove(m messaging.MemberID) { delete(r.members, m) }

// Phase returns a member's join phase.
func (r *Round) Phase(m messaging.MemberID) Phase {
	if x := r.members[m]; x != nil {
		return x.phase
	}
	return None
}

// JoinID returns the join ID of a member's current round, or 0 if the member is unknown.
func (r *Round) JoinID(m messaging.MemberID) int {
	if x := r.members[m]; x != nil {
		return x.round
	}
	return 0
}

// In returns a sorted list of the members that are in the given phase.
func (r *Round) In(p Phase) []messaging.MemberID {
	var list []messaging.MemberID
	for m, x := range r.members {
		if x.phase == p {
			list = append(list, m)
		}
	}
	slices.SortFunc(list, func(a, b messaging.MemberID) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Client, b.Client))
	})
	return list
}
