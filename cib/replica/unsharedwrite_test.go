// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// crashDuringWrite lets a node store its own write and lose power before any other node receives it. It returns the ID
// of the resource that the unacknowledged write creates.
func (w *simCluster) crashDuringWrite(n *node) string {
	w.createResource(n)
	w.handle(n, &Deliver{From: n.member, Body: w.sent[n.id][0]})
	w.save(n)
	w.crash(n)
	w.drain()
	return n.asked[n.next]
}

// newRestartedCluster returns a cluster with the given node list and one spare machine. Its term has no write yet.
func newRestartedCluster(t *testing.T, list ...int) *simCluster {
	w := newSimCluster(t, 1, len(list)+1)
	w.quiet = true
	w.coldStart(list, list...)
	w.commit(w.nodes[0], 1)
	w.coldStart(list, list...)
	return w
}

// addSpareNode adds the last machine to the node list, and then starts it.
func (w *simCluster) addSpareNode() {
	spare := w.nodes[len(w.nodes)-1]
	spare.absent = false
	w.reloadNodeList()
	w.start(spare)
	w.drain()
}

// Node 3 of four crashes while it creates a resource, and a fifth node is added. The administrator deletes the resource
// to be sure, which changes nothing. A majority stores and acknowledges the deletion, and all nodes lose power before
// node 1 has stored it. The resource must not return, in whatever order the nodes start.
func TestNoOpWriteOfAMajoritySurvivesAMergeWithALaggingDisk(t *testing.T) {
	for name, order := range map[string][]int{
		"the crashed node starts second": {1, 3, 2, 4, 5},
		"the crashed node starts last":   {1, 2, 4, 5, 3},
	} {
		t.Run(name, func(t *testing.T) {
			withControl(t, "node 1 lags", func(t *testing.T, lags bool) {
				w := newRestartedCluster(t, 1, 2, 3, 4)
				first, origin := w.nodes[0], w.nodes[1]
				id := w.crashDuringWrite(w.nodes[2])
				w.addSpareNode()

				origin.asked[origin.next+1] = "deletion"
				w.request(origin, cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="` + id + `"/>`)})
				w.drain(first)
				if !w.safe["deletion"] || origin.core.auth.standing != standingMajority {
					t.Fatal("the deletion was not acknowledged in a major term")
				}
				if !lags {
					w.drain()
				}

				w.powerOff()
				for _, n := range order {
					w.start(w.nodes[n-1])
					w.drain()
				}
				if has(origin.core.Root(), id) {
					t.Errorf("resource %s exists, although a majority acknowledged its deletion", id)
				}
			})
		})
	}
}

// Node 3 of three crashes during a write, and a fourth node is added. The administrator stops cibd on node 4, which stays
// in the ring, and makes a write. Both replicas that store the write keep running, so it must survive node 3's return.
func TestWeakWriteSurvivesAnUnacknowledgedWriteWithAnOlderNodeList(t *testing.T) {
	withControl(t, "the node is added after the crash", func(t *testing.T, late bool) {
		w := newRestartedCluster(t, 1, 2, 3)
		if !late {
			w.addSpareNode()
		}
		w.crashDuringWrite(w.nodes[2])
		if late {
			w.addSpareNode()
		}
		w.kill(w.nodes[3])
		w.drain()
		id := w.commitOne(w.nodes[0])
		w.start(w.nodes[2])
		w.drain()
		w.wantKeptIfAcknowledged(id)
	})
}
