// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a deletion survives a merge, even if there was nothing to delete and the deletion was a
// weak write (see stamp.Weak). In a three-node cluster, node 3 stores a new resource, and crashes before any other
// node receives the write. Node 4 is added, and the administrator stops cibd on node 4, which makes later writes
// weak. The administrator does not know whether the resource exists, and sends a request to delete it. The
// resource must not reappear when node 3 returns.
func TestNoOpDeletionIsNotLostWhileAReplicaIsDown(t *testing.T) {
	withControl(t, "cibd is stopped on node 4", func(t *testing.T, weak bool) {
		w := newRestartedCluster(t, 1, 2, 3)
		origin := w.nodes[0]
		id := w.crashDuringWrite(w.nodes[2])
		w.addSpareNode()
		if weak {
			w.kill(w.nodes[3])
			w.drain()
		}
		origin.asked[origin.next+1] = "deletion"
		w.request(origin, cib.Request{Op: cib.OpDelete, Section: "resources", Data: []byte(`<primitive id="` + id + `"/>`)})
		w.drain()
		if !w.acked["deletion"] || !origin.quorate {
			t.Fatal("the deletion was not acknowledged with quorum")
		}
		w.start(w.nodes[2])
		w.drain()
		if has(origin.core.Root(), id) {
			t.Errorf("resource %s exists, although its deletion was acknowledged with quorum", id)
		}
	})
}

// This test checks that a change to the status section does not make an outdated configuration win a merge. In a
// two_node cluster, node 2 is isolated. Node 1 acknowledges a write and then crashes. A client on node 2 changes
// only the status section, but uses an XPath expression that could match in any section. Node 1's write must
// survive the merge.
func TestStatusChangeByXPathDoesNotLetAnOutdatedNodeWinAMerge(t *testing.T) {
	withControl(t, "the XPath begins with the attribute", func(t *testing.T, byID bool) {
		w := newRunningCluster(t, 2)
		w.tieBreaker = func(int) bool { return true }
		first, second := w.nodes[0], w.nodes[1]
		w.request(second, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(statusWithLoad)})
		w.drain()
		w.isolate(second)
		w.drain()
		id := w.commitOne(first)
		w.crash(first)
		w.drain()
		path := "//nvpair[@id='load']"
		if !byID {
			path = "/cib/status" + path
		}
		for _, value := range []string{"2", "3"} {
			w.request(second, cib.Request{Op: cib.OpModify, XPath: path, Data: []byte(`<nvpair id="load" value="` + value + `"/>`)})
			w.drain()
		}
		if document.Get(document.ByID(second.core.Root(), "nvpair", "load"), "value") != "3" {
			t.Fatal("the status section has not changed")
		}
		w.healAndDrain()
		if !has(second.core.Root(), id) {
			t.Errorf("the acknowledged resource %s was lost", id)
		}
	})
}

const statusWithLoad = `<status><node_state id="2" uname="node2"><transient_attributes id="2"><instance_attributes id="status-2">
<nvpair id="load" name="load" value="1"/></instance_attributes></transient_attributes></node_state></status>`
