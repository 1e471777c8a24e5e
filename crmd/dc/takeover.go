// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// A watchdog does not reset an idle node, so such a node keeps its status section although the other nodes have fenced
// it. That is normally harmless: the node can regain quorum only together with a node that has a newer CIB. With a
// quorum device, however, it can regain quorum alone. Its status section may then show a node as down that has taken
// over all resources in the meantime.

// DoubtAbsentNodes records that absent nodes may have had quorum and fenced this partition by its watchdogs. The
// next plan with quorum then fences those nodes, even if the CIB shows them as down.
func (d *Controller) DoubtAbsentNodes() { d.transitions.doubtsAbsent = true }

// markDoubtedNodesLost marks absent nodes that the CIB shows as down as lost, if the DC has been told to doubt them. It
// reports whether it has found any. The scheduler must not run until it finds none.
func (t *transitions) markDoubtedNodesLost() (found bool) {
	if !t.doubtsAbsent || !t.Quorum.Quorate {
		return false
	}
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
	t.doubtsAbsent = found
	return found
}
