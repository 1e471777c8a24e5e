// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// A controller's cib_sync request must succeed only if the replica has all acknowledged writes. The
// request must not wait for any disk.
func TestOutdatedReplicaRefusesSyncRequestFromController(t *testing.T) {
	for name, tc := range map[string]struct {
		fault   func(w *simCluster)
		current bool
	}{
		"cold start beside a node without a replica": {fault: func(w *simCluster) {
			w.powerOff()
			w.boot(w.nodes[1])
			w.start(w.nodes[0])
		}},
		"quorum returns with a node without a replica": {fault: func(w *simCluster) {
			w.isolate(w.nodes[0])
			w.drain()
			w.crash(w.nodes[1])
			w.part[w.nodes[1].id] = 1
			w.boot(w.nodes[1])
		}},
		"a paused node meets a node that has lost its replica": {fault: func(w *simCluster) {
			w.ring += 2 // skip a ring that the other nodes formed without this one
			n, voter := w.nodes[0], w.nodes[1]
			change := &messaging.ConfigChange{Ring: messaging.RingID{Rep: 1, Seq: w.ring}, Members: []messaging.MemberID{n.member}}
			for _, other := range w.nodes[1:] {
				change.Left = append(change.Left, messaging.MemberChange{Member: other.member, Reason: messaging.ReasonNodeDown})
				other.core, other.inRing = nil, other == voter
			}
			w.post(n, &View{Change: change})
			w.post(n, &Quorum{View: w.quorumView(0)})
		}},
		"cold start with an emptied node while another is absent": {fault: func(w *simCluster) {
			w.powerOff()
			w.nodes[1].disk, w.nodes[1].mark = nil, Mark{}
			w.start(w.nodes[0])
			w.start(w.nodes[1])
		}},
		"cold start of a majority": {current: true, fault: func(w *simCluster) {
			w.powerOff()
			w.start(w.nodes[0])
			w.start(w.nodes[1])
		}},
		"a node is lost while another only votes": {current: true, fault: func(w *simCluster) {
			w.kill(w.nodes[1])
			w.drain()
			w.crash(w.nodes[2])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			n := w.nodes[0]
			tc.fault(w)
			w.drain(w.nodes...)
			n.asked[n.next+1] = "sync"
			w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true})
			w.drain(w.nodes...)
			if w.acked["sync"] != tc.current || len(n.core.waits) > 0 {
				t.Errorf("succeeded: %t, still waiting: %t", w.acked["sync"], len(n.core.waits) > 0)
			}
		})
	}
}

func TestRestartedReplicaIsUpToDateAfterSynchronization(t *testing.T) {
	w := newRunningCluster(t, 5)
	w.quiet = true
	n := w.nodes[0]
	for _, other := range w.nodes[2:] {
		w.kill(other)
		w.drain()
	}
	w.kill(n)
	w.drain()
	w.start(n)
	w.drain()
	n.asked[n.next+1] = "sync"
	w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true})
	w.drain()
	if !w.acked["sync"] {
		t.Error("the replica does not trust a document from a replica that has every write")
	}
}
