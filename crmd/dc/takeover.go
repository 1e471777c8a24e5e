// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// A watchdog does not reset an idle node, so such a node keeps its status section although the other nodes have fenced
// it. That is normally harmless: the node can regain quorum only together with a node that has a newer CIB. With a
// quorum device, however, it can regain quorum alone. Its status section may then show a node as down that has taken
// over all resources in the meantime.
//
// The other nodes may also have started resources on a remote node, which keeps running them when those nodes are
// fenced or reboot. That needs no quorum device, because a reboot destroys the newer status section.

// DoubtAbsentNodes records that absent nodes may have had quorum and fenced this partition by its watchdogs. The
// next plan with quorum then does not rely on what the CIB says about those nodes and about remote nodes.
func (d *Controller) DoubtAbsentNodes() { d.transitions.doubtsAbsent = true }

// dropDoubtedStatus removes what may be outdated from the status section, if the DC has been told to doubt absent
// nodes. It reports whether it has found anything. The scheduler must not run until it finds nothing.
func (t *transitions) dropDoubtedStatus() bool {
	if !t.doubtsAbsent || !t.Quorum.Quorate {
		return false
	}
	t.doubtsAbsent = t.markDoubtedNodesLost() || t.forgetDoubtedRemotes()
	return t.doubtsAbsent
}

// forgetDoubtedRemotes deletes the evidence that resources are stopped on remote nodes to which no member is
// connected, and reports whether it has found any. Those resources then start only after a probe or a fencing.
func (t *transitions) forgetDoubtedRemotes() (found bool) {
	for entry := range document.Children(document.Section(t.Root, "nodes"), "node") {
		name := document.ID(entry)
		state := t.NodeState(name)
		switch {
		case document.Get(entry, "type") != "remote" || state == nil || len(t.Holders(name)) > 0:
		case document.Get(state, "in_ccm") == "true" || t.Runs(name):
			for r := range document.All(state, "lrm_resource") {
				if !history.MayRun(r) {
					found = true
					t.writer.deleteStatus(name, view.HistoryPath(name, document.ID(r)), nil)
				}
			}
		case t.AbsentNodesCanGetQuorum(): // Otherwise a CIB merge has removed the entry if it was outdated.
			found = true
			t.Log(step.Warn, "forgot that a remote node was idle, because a node with the quorum device's vote may have used it", "node", name)
			t.Nodes.Distrust() // The node's record must follow the CIB, or the DC would restore the entry.
			t.writer.deleteStatus(name, "/cib/status/node_state[@id='"+name+"']", nil)
		}
	}
	return found
}

// markDoubtedNodesLost marks absent nodes that the CIB shows as down as lost, and reports whether it has found any.
func (t *transitions) markDoubtedNodesLost() (found bool) {
	for _, n := range t.Peers.All() {
		id := n.UUID()
		isDown := n.Configured && !n.Ring && !n.Online() && document.Get(t.NodeState(id), "expected") == "down"
		if !isDown || !t.AbsentNodesCanGetQuorum() {
			continue
		}
		found = true
		t.Log(step.Warn, "a node that was down now counts as lost, because it may have had the quorum device's vote", "node", n.Name)
		t.Nodes.Distrust() // The node's record must follow the CIB, or the DC would mark the node as down again.
		t.writer.writeStatus("loss of "+n.Name, document.New("node_state", "id", id, "expected", "member"))
		if t.HasHistory(id) && !t.Runs(id) {
			// A history without an armed watchdog would mean that a watchdog cannot fence the node.
			t.writer.deleteStatus(id, view.StatePath(id, "lrm"), nil)
		}
	}
	return found
}
