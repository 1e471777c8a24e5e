// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that a node stops counting as cut off from storage once it has joined with
// a new controller. The node must also stop counting as cut off if the local controller might
// have missed such a join, for example because the local node was paused.
func TestRejoinedNodeNoLongerCountsAsFencedFromStorage(t *testing.T) {
	first, later := messaging.MemberID{Node: 1, Client: 1}, messaging.MemberID{Node: 1, Client: 2}
	for _, row := range []struct {
		name   string
		events func(g *Registry, r *Record)
		want   State
	}{
		{"later controller has not joined", func(_ *Registry, r *Record) {
			r.Depart(ControllerDied, 0)
			r.SetController(later, 0)
		}, CutOff},
		{"later controller has joined", func(_ *Registry, r *Record) {
			r.Depart(ControllerDied, 0)
			r.SetController(later, 0)
			r.Joined(0)
		}, Member},
		{"join of the fenced controller was in transit", func(_ *Registry, r *Record) { r.Joined(0) }, Unconfirmed},
		{"this node was paused", func(g *Registry, r *Record) {
			r.Depart(ControllerDied, 0)
			g.Distrust()
			r.SetController(later, 0)
		}, Member},
		{"deadline passed while the group was lost", func(_ *Registry, r *Record) {
			r.Apply(GroupLost, 0)
			r.Review(time.Hour)
			r.SetController(later, time.Hour)
		}, Member},
		{"fenced controller outlasts a loss of the group", func(_ *Registry, r *Record) {
			r.Apply(GroupLost, 0)
			r.SetController(first, 0)
		}, Unconfirmed},
	} {
		g := &Registry{}
		r := g.Get("1")
		r.Apply(RingEntered, 0)
		r.SetController(first, 0)
		r.Fence(Report{CutsOff: true, Deadline: time.Minute}, 0)
		if row.events(g, r); r.State() != row.want {
			t.Errorf("%s: the state is %s, want %s", row.name, r.State(), row.want)
		}
	}
}
