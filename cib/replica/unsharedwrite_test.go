// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// crashDuringWrite makes node n store a write that creates a resource, and powers n off before any other node
// receives the write. The write is never acknowledged. The function returns the ID of the resource.
func (w *simCluster) crashDuringWrite(n *node) string {
	w.createResource(n)
	w.handle(n, &Deliver{From: n.member, Body: w.sent[n.id][0]})
	w.save(n)
	w.crash(n)
	w.drain()
	return n.asked[n.next]
}

// newRestartedCluster returns a simulated cluster with the given node list. The simulation also has one spare
// machine that is not in the list. The cluster has just been restarted, so nothing has been written in its current
// term.
func newRestartedCluster(t *testing.T, list ...int) *simCluster {
	w := newSimCluster(t, 1, len(list)+1)
	w.quiet = true
	w.coldStart(list, list...)
	w.commit(w.nodes[0], 1)
	w.coldStart(list, list...)
	return w
}

// addSpareNode adds the spare machine (see newRestartedCluster) to the node list, and then starts that machine.
func (w *simCluster) addSpareNode() {
	spare := w.nodes[len(w.nodes)-1]
	spare.absent = false
	w.reloadNodeList()
	w.start(spare)
	w.drain()
}

// This test checks that an acknowledged deletion survives a merge, even if there was nothing to delete and one
// node has not stored the deletion. In a four-node cluster, node 3 stores a new resource, and crashes before any
// other node receives the write. A fifth node is added. The administrator does not know whether the resource
// exists, and sends a request to delete it. A majority stores and acknowledges the deletion. All nodes then lose
// power before node 1 has stored the deletion. The resource must not reappear, regardless of the order in which
// the nodes start.
func TestDeletionSurvivesAMergeEvenIfOneNodeDidNotStoreIt(t *testing.T) {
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

// This test checks that a weak write (see stamp.Weak) wins a merge against an older, unacknowledged write. The node
// list changes between the two writes.
//
// In a three-node cluster, node 3 stores write A, and crashes before any other node receives it. Node 4 is added. The
// administrator stops cibd on node 4, but the node stays in the ring. Nodes 1 and 2 then acknowledge write B, which is
// weak because node 4 runs no replica. Nodes 1 and 2 keep running, so write B must survive when node 3 returns.
func TestMergePrefersAcknowledgedWriteAfterAddingNode(t *testing.T) {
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
