// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
)

// markDown records in the CIB that a node is down and runs no resources.
func (s *nodeStates) markDown(n *peer.Node, then func(error)) {
	e := document.New("node_state", "id", n.UUID(), "uname", n.Name, "in_ccm", "false", "crmd", "offline",
		"crm-debug-origin", "send_stonith_update", "join", "down", "expected", "down")
	if s.Record(n).AwaitsUnfencing {
		document.Set(e, nodes.CutOffAttr, "true")
		s.setArrivals(e, s.arrivalsOn(n.UUID(), n.Name))
	}
	s.written[n.ID] = fmt.Sprint([][2]string{{"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}, {"expected", "down"}})
	s.writer.writeStatus("fencing of "+n.Name, e)
	s.eraseAttributes(n, nil)
	s.onMigrationSourceFenced(n.UUID())
	s.writer.eraseHistory(n.UUID(), then)
}

// markUnlistedDown is like [nodeStates.markDown], but for a node name that appears only in the CIB, for example
// because the node was removed from corosync.conf. It reports whether the CIB has such a node.
func (s *nodeStates) markUnlistedDown(name string, then func(error)) bool {
	for entry := range document.Children(document.Section(s.Root, "nodes"), "node") {
		id, uname := document.ID(entry), document.Get(entry, "uname")
		if !strings.EqualFold(uname, name) || document.Get(entry, "type") == "remote" {
			continue
		}
		if n := s.Peers.ByUUID(id); n != nil && n.Ring {
			return false // The ID belongs to a running machine with another name.
		}
		s.writer.writeStatus("fencing of "+uname, document.New("node_state", "id", id, "uname", uname,
			"in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down"))
		s.writer.deleteStatus(id, view.StatePath(id, "transient_attributes"), nil)
		s.writer.eraseHistory(id, then)
		return true
	}
	return false
}

// dropFenceDevices handles a node that has shut down while only fence devices were active on it, as happens in
// maintenance mode. It deletes the history of those devices, and reports whether there were any. This is safe because
// a fence device has no process that could still be running.
func (s *nodeStates) dropFenceDevices(n *peer.Node) bool {
	state := s.NodeState(n.UUID())
	if n.Online() || document.Get(state, "expected") != "down" {
		return false
	}
	var devices []string
	for r := range document.All(state, "lrm_resource") {
		if !history.MayRun(r) {
			continue
		}
		if document.Get(r, "class") != "stonith" {
			return false
		}
		devices = append(devices, document.ID(r))
	}
	for _, id := range devices {
		s.Log(step.Info, "marking a fence device as stopped, because it was the only resource on a node that has shut down",
			"node", n.Name, "device", id)
		s.writer.deleteStatus(n.UUID(), view.HistoryPath(n.UUID(), id), nil)
	}
	return len(devices) > 0
}

// recordCutOffs sets the cut_off attribute in the node_state of each node that was fenced from storage or the
// network and still needs unfencing. The attribute can be missing because release 70c3bf3 did not write it.
func (s *nodeStates) recordCutOffs() {
	for _, n := range s.Peers.All() {
		isRecorded := document.Get(s.NodeState(n.UUID()), nodes.CutOffAttr) == "true"
		if s.HaveQuorum && s.Record(n).AwaitsUnfencing && !n.Online() && !isRecorded && s.ShowsFenced(n) {
			s.writer.writeStatus("fencing of "+n.Name, document.New("node_state", "id", n.UUID(), nodes.CutOffAttr, "true"))
		}
	}
}

// clearCutOff resets a node's cut_off attribute in the CIB after the node has been unfenced.
func (s *nodeStates) clearCutOff(n *peer.Node) {
	if n != nil && document.Get(s.NodeState(n.UUID()), nodes.CutOffAttr) == "true" {
		e := document.New("node_state", "id", n.UUID(), nodes.CutOffAttr, "false")
		s.setArrivals(e, nil)
		s.writer.writeStatus("unfencing of "+n.Name, e)
	}
}

// markRemoteDown records in the CIB that a remote or guest node is down and runs no resources.
func (s *nodeStates) markRemoteDown(name string, then func(error)) {
	// Each fencing must change the node's entry, even within the same second. The controllers wait for that change before
	// they believe that the node is connected again; see [nodes.Record.Recorded].
	fencedAt := s.Now.Wall.Unix()
	if document.Get(s.NodeState(name), "node_fenced") == strconv.FormatInt(fencedAt, 10) {
		fencedAt++
	}
	e := view.RemoteState(name, "in_ccm", "false", "absent", "true", "node_fenced", strconv.FormatInt(fencedAt, 10))
	if s.DefinesRemote(name) && s.hasUnfencingDevice() {
		s.setArrivals(e, s.arrivalsOn(name, name))
	}
	s.writer.writeStatus("fencing of "+name, e)
	s.writer.deleteStatus(name, view.StatePath(name, "transient_attributes"), nil)
	s.onMigrationSourceFenced(name)
	s.writer.eraseHistory(name, then)
}

// recordRemoteFencings marks fenced remote nodes as down if the CIB does not show their fencing yet, for example
// because a write was refused. Without the mark, the scheduler would fence such a node again. The method skips a
// remote node if the cluster has contacted the node after the fencing. It also skips the node if another partition
// might have had quorum in the meantime.
func (s *nodeStates) recordRemoteFencings() {
	for _, r := range s.Nodes.All() {
		if r.IsFenced() && !r.Recorded() && s.Remote(r.ID) != "" {
			s.markRemoteDown(r.ID, nil)
		}
	}
}

// remove deletes a node's entries. If the CIB refuses, [nodeStates.retryWrites] tries again.
func (s *nodeStates) remove(name string) {
	b := &batch{then: func(err error) {
		if err == nil {
			delete(s.removing, name)
		}
	}}
	// Delete the node_state only if the node's entry in the nodes section is gone. A node with an entry but no
	// node_state would be subject to startup fencing.
	state := fmt.Sprintf("[not(configuration/nodes/node[@uname='%s'])]/status/node_state[@uname='%[1]s']", xpathSafe(name))
	for _, path := range []string{s.removing[name], state} {
		s.writer.removeEntries("removal of "+name, path, b.add())
	}
}

// removeNode deletes a node's CIB entries after the node was removed from the cluster.
//
// If m.DeletesEntry is set, the sender of the message deletes the node's entry in the nodes
// section itself. The DC then deletes that entry only if it is empty, like the entries that
// [nodeStates.restoreUnfencedNodes] adds. An entry with attributes must be kept, because an
// administrator might already have added the node again.
func (s *nodeStates) removeNode(m *wire.RemoveNode) {
	name := m.Name
	s.removing[name] = fmt.Sprintf("/configuration/nodes/node[@uname='%s']", xpathSafe(name))
	if m.DeletesEntry {
		s.removing[name] += "[count(*)=0]"
	}
	s.remove(name)
	s.transitions.invalidate("node " + name + " removed")
}
