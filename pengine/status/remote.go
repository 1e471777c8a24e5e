// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
)

// AwaitsConnection reports whether a remote node must be connected before resources are
// assigned to it. Otherwise an attempt to connect is expected to succeed, and resources wait
// for it. That is right only for the first attempt at a new node: a machine that is off would
// keep the resources that prefer it stopped for as long as some node tries to reach it.
func (n *Node) AwaitsConnection() bool {
	return n.Connection != nil && n.awaitsConnection(n.Connection) && len(n.Running) == 0
}

func (n *Node) awaitsConnection(connection *Resource) bool {
	return n.RemoteTracked || n.IsRemote() && connection.Is(ConnectFailed) && connection.ReconnectMS > 0
}

// HistoryLost reports whether a remote node may run resources although the status section says nothing
// about them: the node was connected once, and neither its history nor its fencing or shutdown is recorded.
//
// Pacemaker has no such rule, and its own histories get its own graphs.
func (n *Node) HistoryLost(c *Cluster) bool {
	if !n.IsRemote() || n.RemoteTracked || n.RemoteFenced || c.neverThere(n) {
		return false
	}
	if document.Child(document.ChildWith(c.statusXML, "node_state", "uname", n.Name), "lrm") != nil {
		return false
	}
	for op := range document.All(c.statusXML, "lrm_rsc_op") {
		if document.Get(op, SequenceAttr) != "" {
			return true
		}
	}
	return false
}

// hasActiveHistory reports whether a resource may be active on a remote node whose history
// has not been unpacked yet.
func (n *Node) hasActiveHistory(c *Cluster) bool {
	state := document.ChildWith(c.statusXML, "node_state", "uname", n.Name)
	for history := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
		ops, _, stop := SortedHistory(history)
		if slices.ContainsFunc(ops[stop+1:], mayHaveRun) {
			return true
		}
	}
	return false
}
