// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// A restarted cibd must restore its own node's attributes from its snapshot, even if it is not allowed to restore the
// rest of the status section. Otherwise the node's resources would be demoted for lack of a promotion score, or
// stopped for lack of pingd.
func TestLocalAttributesSurviveLossOfStatusSection(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster, n, other *node){
		"the other node is lost during the restart": func(w *simCluster, n, other *node) {
			restart := w.killKeepingSnapshot(n)
			w.crash(other)
			restart()
		},
		"the other node boots during the restart": func(w *simCluster, n, other *node) {
			w.crash(other)
			w.drain()
			restart := w.killKeepingSnapshot(n)
			w.start(other)
			w.drain()
			restart()
		},
		"the other cibd stays away": func(w *simCluster, n, other *node) {
			restart := w.killKeepingSnapshot(n)
			w.kill(other)
			restart()
			w.waitForOthers(n)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPairWithTicket(t)
			n := w.nodes[0]
			w.setAttrOf(n, n, "master-db", "100")
			w.setAttrOf(n, n, "terminate", "true")
			w.drain()
			fault(w, n, w.nodes[1])
			if got := attrOf(n, n, "master-db"); got != "100" {
				t.Errorf("the promotion score is %q, want 100", got)
			}
			if attrOf(n, n, "terminate") != "" || isGranted(n.core) {
				t.Error("the snapshot has restored more than the node's own attributes")
			}
		})
	}
}

// This test checks that a restarted cibd does not overwrite newer attribute values with the values from its
// snapshot. While node 1's cibd is down, a client on node 2 changes one of node 1's attributes and deletes
// another. Both updates must survive the restart.
func TestSnapshotDoesNotOverwriteNewerAttributes(t *testing.T) {
	w := newPairWithTicket(t)
	n, other := w.nodes[0], w.nodes[1]
	w.setAttrOf(n, n, "changed", "1")
	w.setAttrOf(n, n, "deleted", "1")
	w.drain()
	restart := w.killKeepingSnapshot(n)
	w.drain()
	w.setAttrOf(other, n, "changed", "2")
	w.setAttrOf(other, n, "deleted", "")
	w.drain()
	restart()
	if changed, deleted := attrOf(n, n, "changed"), attrOf(n, n, "deleted"); changed != "2" || deleted != "" {
		t.Errorf("the values are %q and %q, want 2 and none", changed, deleted)
	}
}
