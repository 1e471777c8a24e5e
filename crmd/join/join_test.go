// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package join

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

func TestJoinPhasesAdvanceInOrder(t *testing.T) {
	r := New(7)
	m := messaging.MemberID{Node: 1, Client: 5}
	if r.Request(m, 8) || r.Finalize(m) || r.Confirm(m, 8) {
		t.Error("a member advanced without an offer")
	}
	id := r.Offer([]messaging.MemberID{m})
	if id != 8 || r.Phase(m) != Welcomed {
		t.Fatalf("after the offer: got join ID %d and phase %v, want 8 and welcomed", id, r.Phase(m))
	}
	if r.Confirm(m, id) {
		t.Error("a confirmation was accepted before the join request")
	}
	if !r.Request(m, id) || r.Request(m, id) {
		t.Error("the join request should be accepted exactly once")
	}
	if !r.Finalize(m) || !r.Confirm(m, id) || r.Phase(m) != Confirmed {
		t.Errorf("got phase %v, want confirmed", r.Phase(m))
	}
}

func TestAnswersFromEarlierJoinRoundAreIgnored(t *testing.T) {
	r := New(0)
	m := messaging.MemberID{Node: 1, Client: 5}
	first := r.Offer([]messaging.MemberID{m})
	second := r.Offer([]messaging.MemberID{m})
	if r.Request(m, first) {
		t.Error("an answer to the first offer was accepted in the second round")
	}
	if !r.Request(m, second) || r.JoinID(m) != second {
		t.Errorf("the answer to the second offer was rejected")
	}
	if !r.Refuse(m) || r.Phase(m) != Nacked || r.Confirm(m, second) {
		t.Error("a rejected member did not stay in phase nacked")
	}
	r.Remove(m)
	if r.Phase(m) != None || len(r.In(Nacked)) != 0 {
		t.Error("the member is still tracked after Remove")
	}
}
