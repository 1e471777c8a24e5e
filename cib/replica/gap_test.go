// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
)

// Two of three replicas acknowledge a write and then lose power. The third replica misses
// that write, but goes on to apply its own later writes. Those writes must not replace the
// acknowledged one.
func TestAcknowledgedWriteSurvivesMessageLoss(t *testing.T) {
	for _, allLosePower := range []bool{false, true} {
		t.Run(fmt.Sprint("all lose power: ", allLosePower), func(t *testing.T) {
			w := newRunningCluster(t, 3, nil)
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			c.paused = true
			w.createResource(a)
			for range 20 {
				for _, n := range []*node{a, b} {
					w.run(n, -1)
					w.deliverNext(n)
					w.save(n)
				}
			}
			c.inbox, c.paused = nil, false
			for range 2 {
				w.createResource(c)
				w.handle(c, &Deliver{From: c.member, Body: w.sent[c.id][0], Transitional: true})
				w.sent[c.id] = nil
			}
			w.save(c)
			w.crash(a)
			w.crash(b)
			w.drain()
			if allLosePower {
				w.powerOff()
			}
			w.healAndDrain()
			if lost := w.lostWrites(); len(lost) > 0 {
				t.Errorf("acknowledged writes are lost: %v", lost)
			}
			if unsaved := w.unsavedWrites(); len(unsaved) > 0 {
				t.Errorf("writes were discarded without being saved: %v", unsaved)
			}
		})
	}
}
