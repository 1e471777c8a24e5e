// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "testing"

// A fencing result is unreliable if other nodes may have had quorum without this node since the fencing began. The same
// goes for a request that joined that fencing, but not for a fencing that began later.
func TestQuorumLossMakesEarlierFencingsUnreliable(t *testing.T) {
	log := NewLog()
	log.Began(0, Attempt{ID: "run 1", Op: "old", Target: "n1", Action: "off"})
	log.NoteMissedQuorum()
	log.Began(0, Attempt{ID: "run 2", Op: "new", Target: "n1", Action: "off"})
	for _, tt := range []struct {
		id           string
		joined, want bool
	}{{"old", false, true}, {"joined old", true, true}, {"manual", false, false}, {"new", false, false}, {"joined new", true, false}} {
		e := Event{ID: tt.id, Target: "n1", Action: "off", State: StateSuccess, Joined: tt.joined}
		if got := log.PredatesMissedQuorum(e); got != tt.want {
			t.Errorf("PredatesMissedQuorum(%s) = %t, want %t", tt.id, got, tt.want)
		}
		log.Record(0, e)
	}
}
