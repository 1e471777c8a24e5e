// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// In this test, a client's deletion changes nothing, because the DC has just made the same deletion. Once the client's
// deletion is acknowledged, it must survive a merge. This happens with "crm_node -R", which first asks the controllers
// to remove a node, and then deletes the node's entry itself. After both deletions, all nodes lose power before node 3
// has stored the result. Node 3 starts first and accepts writes without quorum. The node's entry must not reappear in
// the merge.
func TestRepeatedDeletionSurvivesMerge(t *testing.T) {
	withControl(t, "the DC deletes the entry first", func(t *testing.T, first bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		origin, slow := w.nodes[0], w.nodes[2]
		w.request(origin, cib.Request{Op: cib.OpCreate, Section: "nodes", Data: []byte(`<node id="retired" uname="node4"/>`)})
		w.drain()
		deletion := cib.Request{Op: cib.OpDelete, XPath: "/cib/configuration/nodes/node[@uname='node4']"}
		if first {
			byDC := deletion
			byDC.HeldOnly = true
			w.request(origin, byDC)
			w.drain(slow)
		}
		w.request(origin, deletion)
		origin.asked[origin.next] = "deletion"
		w.drain(slow)
		if !w.safe["deletion"] {
			t.Fatal("the deletion was not acknowledged with quorum")
		}
		w.rebootOnly(slow)
		w.commit(slow, 2)
		w.healAndDrain()
		if has(origin.core.Root(), "retired") {
			t.Errorf("the deleted entry is back; node 1 saved %d discarded configurations", len(origin.discarded))
		}
	})
}
