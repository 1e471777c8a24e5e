// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/messaging"
)

func TestOnlyFencingMarksNodeAsFenced(t *testing.T) {
	for from, row := range transitions {
		for in, to := range row {
			if _, known := transitions[to]; !known && to != fromMembership {
				t.Errorf("%s, %s: no row for state %s", from, in, to)
			}
			byFencing := in == fenceConfirmed || in == cutOffConfirmed || from == Unconfirmed || from == CutOff
			if (to == Fenced || to == CutOff) && !byFencing {
				t.Errorf("%s, %s: leads to %s", from, in, to)
			}
		}
	}
}

// fencedNode returns the record of a node that was a member, was lost and was fenced.
func fencedNode(t *testing.T) (*Registry, *Record) {
	t.Helper()
	g := &Registry{}
	r := g.Get("1")
	r.Apply(RingEntered, 0)
	r.SetController(messaging.MemberID{Node: 1, Client: 1}, 0)
	r.Depart(ControllerUnreachable, time.Second)
	r.Depart(RingLeft, time.Second)
	r.Fence(Report{Event: fencing.Event{State: fencing.StateSuccess}}, 2*time.Second)
	if !r.IsFenced() {
		t.Fatalf("state is %s", r.State())
	}
	return g, r
}

func TestReturningNodeNoLongerCountsAsFenced(t *testing.T) {
	_, r := fencedNode(t)
	r.Apply(RingEntered, time.Minute)
	r.Depart(RingLeft, time.Hour)
	if r.IsFenced() || !r.ExpectedDown() {
		t.Errorf("state is %s", r.State())
	}
}

// This test checks what happens if the CIB shows a fenced node as a member after two partitions have merged.
// Normally the node must still count as fenced. However, if other nodes might have had quorum without the local
// controller, the controller must believe the CIB instead of its own record of the fencing.
func TestNodeStillCountsAsFencedUnlessAnotherPartitionMayHaveHadQuorum(t *testing.T) {
	g, r := fencedNode(t)
	r.Reconcile(Entry{Up: true}, true, time.Minute)
	if !r.IsFenced() {
		t.Fatalf("with quorum, state is %s", r.State())
	}
	g.Distrust()
	if r.IsFenced() {
		t.Error("an unverified fencing replaces a new one")
	}
	r.Reconcile(Entry{Up: true}, true, time.Minute)
	if r.State() != Unknown {
		t.Errorf("without quorum, state is %s", r.State())
	}
}
