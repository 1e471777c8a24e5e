// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// This file handles a DC whose status section may be outdated because other nodes ran the
// cluster without it.
//
// An isolated node that runs no resources is not reset by its watchdog, although the other
// nodes consider it fenced. The node therefore keeps its old status section. That is normally
// harmless, because the node can regain quorum only together with a node that has a more
// recent CIB. With a quorum device, however, the node can regain quorum alone. Its status
// section may then show a peer as down, although that peer has taken over all resources in the
// meantime.
//
// Remote nodes cause a similar problem, even without a quorum device. The other nodes might
// have started resources on a remote node, which keeps running them if those nodes are fenced
// or reboot. Such a reboot destroys the only status section that shows the resources.

// DoubtAbsentNodes records that the absent nodes might have formed a quorum and fenced this partition by watchdog.
// The next scheduler run with quorum then does not rely on what the CIB says about absent nodes and remote nodes.
func (d *Controller) DoubtAbsentNodes() { d.transitions.doubtsAbsent = true }

// dropDoubtedStatus removes possibly outdated entries from the status section after a call of
// [Controller.DoubtAbsentNodes]. It reports whether it has found any such entry. The scheduler may run only after
// all of them are gone.
func (t *transitions) dropDoubtedStatus() bool {
	if !t.doubtsAbsent || !t.Quorum.Quorate {
		return false
	}
	t.doubtsAbsent = t.markDoubtedNodesLost() || t.forgetDoubtedRemotes()
	return t.doubtsAbsent
}

// forgetDoubtedRemotes examines the status of disconnected remote nodes. It deletes each entry that shows a resource as
// stopped, because another partition may have started that resource. The resources then cannot start until the remote
// node has been probed or fenced. The method reports whether it has found any such entries.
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
		case t.AbsentNodesCanGetQuorum():
			// This step is needed only with a quorum device. In other clusters, the outdated entries are removed when
			// the CIBs of the partitions merge.
			found = true
			t.Log(step.Warn, "deleting the state of an idle remote node, "+
				"because an absent cluster node might have gained quorum through the quorum device and started "+
				"resources on the remote node",
				"node", name)
			// Make the DC trust the CIB over its in-memory node records. Otherwise the DC would restore the deleted
			// entry.
			t.Nodes.Distrust()
			t.writer.deleteStatus(name, "/cib/status/node_state[@id='"+name+"']", nil)
		}
	}
	return found
}

// markDoubtedNodesLost handles absent nodes that the CIB shows as down. If a quorum device might have given quorum
// to such a node, the method marks the node as lost. It reports whether it has found any such node.
func (t *transitions) markDoubtedNodesLost() (found bool) {
	for _, n := range t.Peers.All() {
		id := n.UUID()
		isDown := n.Configured && !n.Ring && !n.Online() && document.Get(t.NodeState(id), "expected") == "down"
		if !isDown || !t.AbsentNodesCanGetQuorum() {
			continue
		}
		found = true
		t.Log(step.Warn, "treating a node as lost although the CIB shows it as down, "+
			"because the node might have restarted and gained quorum through the quorum device", "node", n.Name)
		// Make the DC trust the CIB over its in-memory node records. Otherwise the DC would mark the node as down
		// again.
		t.Nodes.Distrust()
		t.writer.writeStatus("loss of "+n.Name, document.New("node_state", "id", id, "expected", "member"))
		if t.HasHistory(id) && !t.Runs(id) {
			// Delete the node's history, which shows no active resources, so that watchdog
			// fencing can succeed. Watchdog fencing fails against a node that has an operation
			// history but no record of an armed watchdog.
			t.writer.deleteStatus(id, view.StatePath(id, "lrm"), nil)
		}
	}
	return found
}
