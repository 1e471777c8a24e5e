// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// Node 1 is cut off. A client on node 2 sets one of node 1's dampened attributes, and node 1 later sets it too. Node 1's
// value must win the merge, even if node 1's replica drops out of its group while that value is still dampened.
func TestOwnDampenedValueSurvivesMergeAfterReplicaDropsOut(t *testing.T) {
	withControl(t, "the replica drops out of its group", func(t *testing.T, dropsOut bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		owner, peer := w.nodes[0], w.nodes[1]
		expire := func() {
			w.handle(peer, &TimerFired{Name: "ready"})
			w.drain()
		}
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "ready", Value: "first", Dampen: time.Minute, SetDampen: true})
		expire()
		w.cutOff(owner)
		w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "ready", Value: "second"})
		w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "ready", Value: "latest"})
		rejoin := func() {}
		if dropsOut {
			rejoin = w.dropFromGroup(owner)
		}
		w.cutOff()
		rejoin()
		expire()
		w.wantAttrEverywhere(owner, "ready", "latest")
	})
}
