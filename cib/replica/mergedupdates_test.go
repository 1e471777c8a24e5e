// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// restartCutOff kills a node's replica, cuts the node off, and restarts the replica from the given snapshot.
func (w *simCluster) restartCutOff(n *node, snapshot []byte) {
	w.kill(n)
	w.drain()
	w.cutOff(n)
	w.start(n)
	n.core = Start(Config{Root: document.Clone(n.disk), Mark: n.mark, Seed: "restart", Snapshot: snapshot, SnapshotAge: time.Second})
	w.drain()
	w.waitForOthers(n)
}

// After node 1's replica has saved its snapshot, node 1 updates its promotion score, and then a client on node 2 does.
// The replica restarts while its node is cut off, and the agent withdraws the score. The merge must keep that latest update.
func TestLatestOwnUpdateOutranksEarlierUpdateFromPeer(t *testing.T) {
	withControl(t, "the last update before the crash comes from a peer", func(t *testing.T, byPeer bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n, writer := w.nodes[0], w.nodes[0]
		if byPeer {
			writer = w.nodes[1]
		}
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Value: "5"})
		snapshot := n.core.Snapshot().Encode()
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Value: "100"})
		w.mustUpdate(writer, n, cib.AttrUpdate{Name: "master-db", Value: "1000"})
		w.restartCutOff(n, snapshot)
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Value: "-INFINITY"})
		w.cutOff()
		w.wantAttrEverywhere(n, "master-db", "-INFINITY")
	})
}

// Node 1 gets a promotion score after its replica has saved its snapshot. The replica restarts while its node is cut
// off, and the agent deletes the score. The score must not return in the merge.
func TestOwnDeletionSurvivesMergeAfterRestartFromOlderSnapshot(t *testing.T) {
	withControl(t, "the snapshot lacks the attribute", func(t *testing.T, isOlder bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "pingd", Value: "1"})
		snapshot := n.core.Snapshot().Encode()
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Value: "1000"})
		if !isOlder {
			snapshot = n.core.Snapshot().Encode()
		}
		w.restartCutOff(n, snapshot)
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Delete: true})
		w.cutOff()
		w.wantAttrEverywhere(n, "master-db", "")
	})
}

// Node 1 creates a dampened attribute, and is cut off before the delay has expired. A client on node 2 then sets another
// value. That later value must remain, even if it is still waiting for its own delay when node 1 returns.
func TestDampenedValueDoesNotOverwriteLaterDampenedUpdate(t *testing.T) {
	withControl(t, "the later value is still dampened", func(t *testing.T, pending bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		expire := func() {
			w.handle(peer, &TimerFired{Name: "ready"})
			w.drain()
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "ready", Value: "earlier", Dampen: time.Minute, SetDampen: true})
		w.cutOff(owner)
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "ready", Value: "later"})
		if !pending {
			expire()
		}
		w.cutOff()
		expire()
		w.wantAttrEverywhere(owner, "ready", "later")
	})
}

// The controller on node 1 counts a failure. Node 1's replica applies the update, and then the node's messagingd crashes.
// The outcome is unknown, so the controller repeats the update with the same ID once the replica has rejoined. The
// failure must count once, whether or not the peers got the first attempt.
func TestRetriedIncrementCountsOnceAfterMerge(t *testing.T) {
	withControl(t, "only node 1 gets the first attempt", func(t *testing.T, alone bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		const name = "fail-count-db#monitor_10000"
		w.mustUpdate(n, n, cib.AttrUpdate{Name: name, Value: "1"})
		up := cib.AttrUpdate{Name: name, Value: "value++", ID: "controller-7"}
		isAcknowledged := w.sendUpdate(n, n, up)
		if alone {
			w.handle(n, &Deliver{From: n.member, Body: w.sent[n.id][0]})
			w.sent[n.id] = nil
		} else {
			w.deliverNext(n)
			w.run(n, -1)
		}
		rejoin := w.dropFromGroup(n)
		if isAcknowledged() {
			t.Fatal("the first attempt was acknowledged")
		}
		w.cutOff() // the restart of messagingd forms a new ring
		rejoin()
		w.mustUpdate(n, n, up)
		w.wantAttrEverywhere(n, name, "2")
	})
}

// Node 1's cibd crashes with a current snapshot, and another node fails before it has restarted. Node 1 must still have
// its private attribute afterward.
func TestPrivateAttributeSurvivesRestartInChangedRing(t *testing.T) {
	withControl(t, "the ring changes", func(t *testing.T, changes bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "lsn_location", Value: "100", Private: true})
		restart := w.killKeepingSnapshot(n)
		w.drain()
		if changes {
			w.crash(w.nodes[2])
			w.drain()
		}
		restart()
		if got := attrOf(n, n, "lsn_location"); got != "100" {
			t.Errorf("the attribute is %q, want %q", got, "100")
		}
	})
}
