// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// Node 1's agent updates its promotion score twice after the replica has saved its snapshot. The replica crashes, and
// restarts while its node is cut off. The agent then withdraws the score. That update is the node's latest, so the merge
// must keep it, although the peers have counted more updates from the node. In the control, the snapshot is current.
func TestLatestOwnUpdateSurvivesMergeAfterRestartFromOlderSnapshot(t *testing.T) {
	withControl(t, "the snapshot lacks two updates", func(t *testing.T, isOlder bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n := w.nodes[0]
		set := func(value string) { w.mustUpdate(n, n, cib.AttrUpdate{Name: "master-db", Value: value}) }
		set("5")
		snapshot := n.core.Snapshot().Encode()
		set("100")
		set("1000")
		if !isOlder {
			snapshot = n.core.Snapshot().Encode()
		}
		w.kill(n)
		w.drain()
		w.cutOff(n)
		w.start(n)
		n.core = Start(Config{Root: document.Clone(n.disk), Mark: n.mark, Seed: "restart", Snapshot: snapshot, SnapshotAge: time.Second})
		w.drain()
		w.waitForOthers(n)
		set("-INFINITY")
		w.cutOff()
		w.wantAttrEverywhere(n, "master-db", "-INFINITY")
	})
}
