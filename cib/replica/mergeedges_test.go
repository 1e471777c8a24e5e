// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// startFromSnapshot starts a node's replica from its disk and a snapshot. Each start gets its own seed.
func (w *simCluster) startFromSnapshot(n *node, snapshot []byte) {
	w.start(n)
	n.core = Start(Config{
		Root: document.Clone(n.disk), Mark: n.mark, Seed: fmt.Sprint(w.conns), Snapshot: snapshot, SnapshotAge: time.Second,
	})
}

// restartAlone kills the replica of a node that is cut off, and restarts it from its current snapshot.
func (w *simCluster) restartAlone(n *node) {
	snapshot := n.core.Snapshot().Encode()
	w.kill(n)
	w.drain()
	w.startFromSnapshot(n, snapshot)
	w.drain()
	w.waitForOthers(n)
}

// splitWhileReplicaIsDown kills a node's replica, cuts the node off, and restarts the replica from the given snapshot.
func (w *simCluster) splitWhileReplicaIsDown(n *node, snapshot []byte) {
	w.kill(n)
	w.drain()
	w.cutOff(n)
	w.startFromSnapshot(n, snapshot)
	w.drain()
	w.waitForOthers(n)
}

// A majority revokes a ticket and grants it again, while one node's disk is slow. All replicas then crash, and restart
// from their snapshots in the same ring. The node with the slow disk has the newest snapshot. Every snapshot has the new
// grant, so the ticket must stay granted.
func TestNewGrantSurvivesRestartOfAllReplicasWithOneSlowDisk(t *testing.T) {
	withControl(t, "one disk lacks the earlier revocation", func(t *testing.T, isSlow bool) {
		for slow := range 3 {
			w := newRunningCluster(t, 3)
			w.quiet = true
			writer := w.nodes[(slow+1)%3]
			var hanging []*node
			if isSlow {
				hanging = append(hanging, w.nodes[slow])
			}
			for i, granted := range []bool{true, false, true} {
				label := fmt.Sprint("ticket-", i)
				writer.asked[writer.next+1] = label
				w.setTicket(writer, granted)
				w.drain(hanging...)
				if !w.safe[label] {
					t.Fatalf("write %d was not acknowledged with quorum", i)
				}
			}
			snapshots := map[*node][]byte{}
			for _, n := range w.nodes {
				snapshots[n] = n.core.Snapshot().Encode()
			}
			w.sendUpdate(writer, writer, cib.AttrUpdate{Name: "pingd", Value: "1"})
			w.drain(hanging...)
			snapshots[w.nodes[slow]] = w.nodes[slow].core.Snapshot().Encode()
			for _, n := range w.nodes {
				w.kill(n)
			}
			for _, n := range w.nodes {
				w.startFromSnapshot(n, snapshots[n])
			}
			w.drain()
			if !isGranted(writer.core) {
				t.Errorf("node %d has the slow disk, and the merge has ended the latest grant", slow+1)
			}
		}
	})
}

// Node 1 is cut off, and deletes an attribute that does not exist. An administrator then sets that attribute in the
// majority. Both updates are made in rings with the same number, so the merge must keep the administrator's value.
func TestEarlierDeletionOfMissingAttributeKeepsLaterUpdateFromPeer(t *testing.T) {
	withControl(t, "the replica is down when the ring splits", func(t *testing.T, isDown bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "pingd", Value: "1"})
		if isDown {
			w.splitWhileReplicaIsDown(owner, owner.core.Snapshot().Encode())
		} else {
			w.cutOff(owner)
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "standby", Delete: true})
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "standby", Value: "on"})
		w.cutOff()
		w.wantAttrEverywhere(owner, "standby", "on")
	})
}

// Node 1 is cut off and increments a counter. Its replica crashes after it has saved the snapshot, so the client gets no
// reply. The client repeats the request after the merge. The acknowledged increment must count exactly once.
func TestRetriedIncrementCountsIfMergeDroppedFirstAttempt(t *testing.T) {
	withControl(t, "the replica had started a new status section", func(t *testing.T, isNew bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		const name = "fail-count-db#monitor_10000"
		w.mustUpdate(n, n, cib.AttrUpdate{Name: name, Value: "1"})
		if isNew {
			w.splitWhileReplicaIsDown(n, n.core.Snapshot().Encode())
		} else {
			w.cutOff(n)
		}
		up := cib.AttrUpdate{Name: name, Value: "value++", ID: "controller-7"}
		w.sendUpdate(n, n, up)
		w.drain()
		snapshot := n.core.Snapshot().Encode()
		w.kill(n)
		w.cutOff()
		w.startFromSnapshot(n, snapshot)
		w.drain()
		w.mustUpdate(n, n, up)
		w.wantAttrEverywhere(n, name, "2")
	})
}

// While node 1 is cut off, a client on node 2 sets a dampened value for it. Node 1 then sets another value itself. The
// node's own, later value must remain, even if the earlier one is still waiting for its delay during the merge.
func TestEarlierDampenedUpdateFromPeerKeepsLaterOwnUpdate(t *testing.T) {
	withControl(t, "the earlier value is still dampened", func(t *testing.T, pending bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		expire := func(n *node) {
			w.handle(n, &TimerFired{Name: "ready"})
			w.drain()
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "ready", Value: "first"})
		w.cutOff(owner)
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "ready", Value: "earlier", Dampen: time.Minute})
		if !pending {
			expire(peer)
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "ready", Value: "later"})
		w.cutOff()
		expire(peer)
		w.wantAttrEverywhere(owner, "ready", "later")
	})
}

// Node 1 of a two_node cluster gets a promotion score after its replica has saved its snapshot. The replica restarts
// during a split, and the agent deletes the score. The score must not return, even if node 2's replica has restarted too.
func TestOwnDeletionSurvivesMergeWithResumedPeer(t *testing.T) {
	withControl(t, "the peer resumes from its snapshot", func(t *testing.T, resumes bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		owner, peer := w.nodes[0], w.nodes[1]
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "pingd", Value: "1"})
		snapshot := owner.core.Snapshot().Encode()
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "master-db", Value: "1000"})
		w.splitWhileReplicaIsDown(owner, snapshot)
		w.setTicket(peer, true) // The ticket makes the merge choose node 2's status section.
		w.drain()
		if resumes {
			w.restartAlone(peer)
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "master-db", Delete: true})
		w.cutOff()
		w.wantAttrEverywhere(owner, "master-db", "")
	})
}
