// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "testing"

// This test checks the effect of [Log.NoteMissedQuorum], which records that other nodes might have had quorum
// without this node. The result of a fencing that began before the call must count as unreliable, for every
// request that shares the result. A fencing that begins after the call must not be affected.
func TestQuorumLossInvalidatesEarlierFencingResults(t *testing.T) {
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

func TestAllFenceDevicesMustRerunAfterQuorumLoss(t *testing.T) {
	for _, tt := range []struct {
		name, before, after string // the devices that ran before and after the missed quorum
		answered, want      bool
	}{
		{"the device was repeated", "a", "a", true, false},
		{"the repetition has not answered", "a", "a", false, true},
		{"the whole level was repeated", "ab", "ab", true, false},
		{"only the first device was repeated", "ab", "a", true, true},
		{"the level was only continued", "a", "b", true, true},
	} {
		log := NewLog()
		run := func(pass, devices string, answered bool) {
			for _, device := range devices {
				id := pass + string(device)
				log.Began(0, Attempt{ID: id, Op: "op", Device: string(device), Target: "n1", Action: "off"})
				if answered {
					log.Ended(Answer{ID: id, Op: "op", OK: true})
				}
			}
		}
		run("first ", tt.before, true)
		log.NoteMissedQuorum()
		run("second ", tt.after, tt.answered)
		if got := log.PredatesMissedQuorum(Event{ID: "op", Target: "n1", Action: "off", State: StateSuccess}); got != tt.want {
			t.Errorf("%s: PredatesMissedQuorum = %t, want %t", tt.name, got, tt.want)
		}
	}
}
