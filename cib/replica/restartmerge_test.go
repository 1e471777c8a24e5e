// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// restartTogether kills the replicas of the given nodes, and restarts them from current snapshots in the same ring.
func (w *simCluster) restartTogether(nodes ...*node) {
	snapshots := map[*node][]byte{}
	for _, n := range nodes {
		snapshots[n] = n.core.Snapshot().Encode()
	}
	for _, n := range nodes {
		w.kill(n)
	}
	for _, n := range nodes {
		w.start(n)
		n.core = Start(Config{
			Root: document.Clone(n.disk), Mark: n.mark, Seed: shortHash(w.conns), Snapshot: snapshots[n], SnapshotAge: time.Second,
		})
	}
	w.drain()
}

// Node 1 deletes an attribute while the cluster is whole. Two rings later, node 1 is cut off, and an administrator sets
// the attribute again in the majority. The merge must keep that value, even if the majority's replicas have restarted.
func TestOldDeletionKeepsLaterUpdateAfterMajorityRestarts(t *testing.T) {
	withControl(t, "the majority's replicas restart", func(t *testing.T, restarts bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "standby", Value: "on"})
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "standby", Delete: true})
		w.cutOff()
		w.cutOff(owner)
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "standby", Value: "on"})
		if restarts {
			w.restartTogether(w.nodes[1:]...)
		}
		if attrOf(peer, owner, "standby") != "on" {
			t.Fatal("the attribute is missing before the merge")
		}
		w.cutOff()
		w.wantAttrEverywhere(owner, "standby", "on")
	})
}

// Node 1's replica crashes after it has applied a dampened increment, so the client gets no reply. The peer fails before
// the replica has restarted. The client then repeats the request. The acknowledged increment must count once.
func TestRetriedDampenedIncrementCountsAfterRestartInChangedRing(t *testing.T) {
	withControl(t, "the first attempt was applied", func(t *testing.T, applied bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		n := w.nodes[0]
		w.mustUpdate(n, n, cib.AttrUpdate{Name: "errors", Value: "1"})
		up := cib.AttrUpdate{Name: "errors", Value: "value++", ID: "client-7", Dampen: time.Minute}
		isAcknowledged := w.sendUpdate(n, n, up)
		if applied {
			w.deliverNext(n)
			w.run(n, -1)
		}
		restart := w.killKeepingSnapshot(n)
		if isAcknowledged() {
			t.Fatal("the first attempt was acknowledged")
		}
		w.crash(w.nodes[1])
		restart()
		w.waitForOthers(n)
		w.mustUpdate(n, n, up)
		w.handle(n, &TimerFired{Name: "errors"})
		w.drain()
		if got := attrOf(n, n, "errors"); got != "2" {
			t.Errorf("the counter is %q, want %q", got, "2")
		}
	})
}

// Node 1's replica is down while a client on node 2 replaces a private attribute of node 1. Node 3 fails, and node 1's
// replica then restarts. The older value in its snapshot must not replace the acknowledged one.
func TestSnapshotKeepsLaterPrivateUpdateInChangedRing(t *testing.T) {
	withControl(t, "the attribute is private", func(t *testing.T, private bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "role", Value: "earlier", Private: private})
		restart := w.killKeepingSnapshot(owner)
		w.drain()
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "role", Value: "later", Private: private})
		w.crash(w.nodes[2])
		w.drain()
		restart()
		if got := attrOf(peer, owner, "role"); got != "later" {
			t.Errorf("the attribute is %q, want the acknowledged value %q", got, "later")
		}
	})
}
