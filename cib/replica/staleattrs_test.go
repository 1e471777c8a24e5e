// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a merge does not bring back a node's old boot ID. Otherwise the DC would erase the node's
// current attributes, and stop or demote resources. While node 3 is isolated, node 1 reboots and sets new
// attributes. The partitions merge while the cibd processes of nodes 1 and 2 are restarting, so the merge chooses
// node 3's outdated status section.
func TestMergeDoesNotRestoreAttributesOfEarlierBoot(t *testing.T) {
	for _, tc := range []struct{ newSection, late bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", tc), func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			n, other, cutOff := w.nodes[0], w.nodes[1], w.nodes[2]
			w.request(n, cib.Request{
				Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="1" uname="node1" expected="member"/>`),
			})
			w.setAttrsOf(n, map[string]string{"#boot-id": "first", "terminate": "true", "standby": "on", "pingd": "0"})
			w.isolate(cutOff)
			w.drain()
			w.crash(n)
			if tc.newSection {
				w.crash(other)
				w.start(other)
			}
			w.drain()
			w.request(other, cib.Request{Op: cib.OpDelete, Section: "status", Data: []byte(`<transient_attributes id="1"/>`)})
			w.drain()
			w.start(n)
			w.drain()
			current := map[string]string{"#boot-id": "second", "pingd": "1000", "master-db": "100"}
			w.setAttrsOf(n, current)
			w.mergeDuringRestart(n, other, tc.late)
			wantAttrs(t, cutOff, current)
		})
	}
}

// This test checks that a merge keeps only the attributes from a node's latest boot. Node 2 of a two_node cluster
// reboots during a split and sets new attributes. The merge must keep the attributes that node 2 set for itself
// after the reboot, and drop the attributes from the earlier boot.
func TestMergeKeepsAttributesFromLatestBoot(t *testing.T) {
	w := newPairWithTicket(t)
	holder, n := w.nodes[0], w.nodes[1]
	w.setAttrsOf(n, map[string]string{"#boot-id": "first", "standby": "on", "#node-unfenced": "1"})
	w.isolate(n)
	w.crash(n)
	w.start(n)
	w.drain()
	w.setAttrsOf(n, map[string]string{"#boot-id": "second", "pingd": "1000", "#node-unfenced": "2"})
	w.healAndDrain()
	wantAttrs(t, holder, map[string]string{"#boot-id": "second", "pingd": "1000"})
}

// This test checks that the attributes in a node's snapshot override those in an outdated status section. Node 3
// is isolated. The cibd processes of nodes 1 and 2 restart and lose their status section, and node 1 then changes
// one of its attributes. The partitions merge while those cibd processes are restarting again, so the merge
// chooses node 3's status section. The newer value from node 1's snapshot must replace the value in that section.
func TestAttributesInSnapshotOverrideOutdatedValues(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n, other, cutOff := w.nodes[0], w.nodes[1], w.nodes[2]
	w.request(n, cib.Request{
		Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="1" uname="node1" expected="member"/>`),
	})
	w.setAttrsOf(n, map[string]string{"pingd": "0"})
	w.isolate(cutOff)
	w.kill(n)
	w.kill(other)
	w.start(n)
	w.start(other)
	w.drain()
	current := map[string]string{"pingd": "1000"}
	w.setAttrsOf(n, current)
	w.mergeDuringRestart(n, other, false)
	wantAttrs(t, cutOff, current)
}

func (w *simCluster) setAttrsOf(n *node, values map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		w.setAttrOf(n, n, name, values[name])
	}
	w.drain()
}

// wantAttrs checks all transient attributes in the document of node n.
func wantAttrs(t *testing.T, n *node, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	for nv := range document.All(document.Child(n.core.Root(), "status"), "nvpair") {
		got[document.Get(nv, "name")] = document.Get(nv, "value")
	}
	if !maps.Equal(got, want) {
		t.Errorf("the attributes are %v, want %v", got, want)
	}
}

// mergeDuringRestart kills cibd on two nodes, heals the network while both processes are down,
// and restarts cibd on node n from its snapshot. If late is true, cibd on the other node
// starts first, without a snapshot.
func (w *simCluster) mergeDuringRestart(n, other *node, late bool) {
	restart := w.killKeepingSnapshot(n)
	w.kill(other)
	w.split(1)
	w.drain()
	if late {
		w.start(other)
		w.drain()
	}
	restart()
}

// This test checks that a node's outdated status section loses a merge, even if the node knows the latest term number.
// Node 1 is isolated, and the majority is granted a ticket. Node 4 reboots and merges with node 1, so node 1 learns the
// number of the majority's term but keeps its own status section. When all partitions merge, the majority's section
// must win, and the ticket must stay granted.
func TestMergePrefersStatusSectionFromLaterTerm(t *testing.T) {
	w := newRunningCluster(t, 5)
	w.quiet = true
	cutOff, holder, rebooted := w.nodes[0], w.nodes[1], w.nodes[3]
	w.crash(w.nodes[4])
	w.drain()
	w.isolate(cutOff)
	w.drain()
	w.setTicket(holder, true)
	w.drain()
	w.crash(rebooted)
	w.part[rebooted.id] = w.part[cutOff.id]
	w.start(rebooted)
	w.drain()
	for i := range 5 {
		w.setAttrOf(cutOff, cutOff, "pingd", fmt.Sprint(i))
		w.drain()
	}
	w.split(1)
	w.drain()
	wantDropped(t, holder, false, otherStatus)
}

// This test checks that a no-op write to a ticket's state does not count as a configuration write, whichever section
// the request names. Otherwise an outdated node with quorum could receive such a write, and its configuration would
// then look like the newest. The node could then win the merge, and the writes that its peer has acknowledged would be
// lost.
func TestNoOpTicketWriteDoesNotLetAnOutdatedNodeWinAMerge(t *testing.T) {
	for _, section := range []string{"status", "tickets", ""} {
		t.Run(section, func(t *testing.T) {
			w := newPairWithTicket(t)
			writer, outdated := w.nodes[0], w.nodes[1]
			w.crash(outdated)
			w.drain()
			w.commit(writer, 1)
			w.crash(writer)
			for range 2 {
				w.start(outdated)
				w.drain()
				w.request(outdated, cib.Request{Op: cib.OpDelete, Section: section, Data: []byte(`<ticket_state id="main"/>`)})
				w.drain()
				w.crash(outdated)
			}
			w.healAndDrain()
			w.wantNothingLost()
		})
	}
}
