// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// A client in the majority updates an attribute of a node whose replica is absent. The update is acknowledged with
// quorum, and the node makes no update of its own. The merge must keep the update, even if the attribute is private.
func TestMergeKeepsPrivateUpdateThatNodeMissed(t *testing.T) {
	absences := map[string]func(*simCluster, *node) (end func()){
		"the replica drops out of its group": (*simCluster).dropFromGroup,
		"the node is isolated": func(w *simCluster, n *node) func() {
			w.isolate(n)
			w.drain()
			return w.healAndDrain
		},
	}
	for name, begin := range absences {
		t.Run(name, func(t *testing.T) {
			withControl(t, "private", func(t *testing.T, private bool) {
				w := newRunningCluster(t, 3)
				w.quiet = true
				owner, peer := w.nodes[0], w.nodes[1]
				w.mustUpdate(owner, owner, cib.AttrUpdate{Name: "position", Value: "old", Private: private})
				end := begin(w, owner)
				w.mustUpdate(peer, owner, cib.AttrUpdate{Name: "position", Value: "new", Private: private})
				end()
				w.wantAttrEverywhere(owner, "position", "new")
			})
		})
	}
}
