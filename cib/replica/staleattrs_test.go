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

// A merge must not bring back a node's old boot ID. Otherwise the DC would erase the node's current attributes, and
// stop or demote resources. Node 1 reboots and gets new attributes while node 3 is isolated. The partitions merge
// while the cibd processes of nodes 1 and 2 restart, so the merge chooses the outdated status section of node 3.
func TestMergeDoesNotRestoreAttributesOfEarlierBoot(t *testing.T) {
	for _, tc := range []struct{ newSection, late bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", tc), func(t *testing.T) {
			w := newRunningCluster(t, 3, nil)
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

// Node 2 of a two_node cluster reboots during a split and sets new attributes. The merge must keep the attributes
// that the node set for itself after the reboot, and drop those from before.
func TestMergeKeepsAttributesOfNodeThatRebootedDuringSplit(t *testing.T) {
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

// The majority loses its status section during a split, and node 1 then changes an attribute. The value in the
// isolated node's outdated section is older than the value in the snapshot of node 1, so the snapshot must win the
// merge.
func TestSnapshotAttributesOverrideOutdatedStatusSection(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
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

// mergeDuringRestart heals the network while the cibd processes of two nodes are down. Node n then restarts
// from its snapshot. If late is set, the other node restarts first.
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

// Node 1 is isolated, and the majority is granted a ticket. Node 4 then reboots and merges with node 1, which
// thereby learns the majority's term. In a later merge, the outdated status section of node 1 must still lose to
// the majority's section.
func TestMergePrefersStatusSectionFromLaterTerm(t *testing.T) {
	w := newRunningCluster(t, 5, nil)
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

// A ticket write that changes nothing must not count as a configuration write, whichever section the request names.
// Otherwise it would make an outdated configuration look like the newest one. A node with quorum could then win the
// merge, and the other node's acknowledged writes would be lost.
func TestNoOpTicketWriteDoesNotMakeOutdatedCIBWinMerge(t *testing.T) {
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
