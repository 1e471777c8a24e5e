// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks what happens if a merge chooses an outdated status section. The merge must remove the node_state
// entries that show a node as down, because such a node might be running resources by now. Node 1 is isolated. Node 2
// reboots and joins node 1, so the merge has to choose node 1's status section. That section is outdated if nodes 2 and
// 3 have formed a majority in the meantime.
func TestMergeRemovesOutdatedEntriesOfOfflineNodes(t *testing.T) {
	const states = `<status>
		<node_state id="1" expected="down"/>
		<node_state id="2" expected="member"/>
		<node_state id="3" expected="down"/>
		<node_state id="connected" remote_node="true" in_ccm="true" absent="false"/>
		<node_state id="disconnected" remote_node="true" in_ccm="false" absent="false"/>
		<node_state id="absent" remote_node="true" in_ccm="false" absent="true"/>
	</status>`
	withControl(t, "node 1 misses a term", func(t *testing.T, misses bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		first, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
		w.crash(third)
		w.request(first, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(states)})
		w.drain()
		w.isolate(first)
		w.drain()
		want := []string{"1", "2", "3", "connected", "disconnected", "absent"}
		if misses {
			w.start(third)
			w.drain()
			want = []string{"1", "2", "connected"}
		}
		w.crash(second)
		w.part[second.id] = w.part[first.id]
		w.start(second)
		w.drain()
		for _, n := range w.nodes[:2] {
			var got []string
			for state := range document.All(n.core.Root(), "node_state") {
				got = append(got, document.ID(state))
			}
			if !slices.Equal(got, want) {
				t.Errorf("node %d has the states %q, want %q", n.id, got, want)
			}
		}
	})
}
