// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// canReconnect reports whether a guest lost its connection without any failure while its container
// kept running. That happens when the guest's remote daemon is restarted in maintenance mode: the
// host then stops the connection without an order from the DC.
func (c *Cluster) canReconnect(n *Node) bool {
	if c.noReconnect || !n.IsGuest() || n.RemoteFenced || n.RemoteReset {
		return false
	}
	conn, container := n.Connection, n.Connection.Launcher
	if conn.Role != RoleStopped || conn.Is(Failed) || !conn.Is(Managed) {
		return false
	}
	if container.Role != RoleStarted || container.Is(Failed) || len(container.ActiveOn) != 1 {
		return false
	}
	host := container.ActiveOn[0]
	ops, _, stop := SortedHistory(c.History(host.Name, conn.ID))
	if !host.Online || host.Unclean || stop < 0 || document.Get(ops[stop], SequenceAttr) == "" {
		return false
	}
	key, err := graph.ParseKey(document.Get(ops[stop], "transition-key"))
	return err == nil && key.TransitionID == -1 && n.hasActiveHistory(c)
}

// markReconnecting finds the remote nodes that still run resources although their connection has
// been stopped, for example in the middle of its restart. Without fencing, their history would be
// ignored and the resources started a second time. The connection is therefore tried first, unless
// an attempt to start it has failed.
func (c *Cluster) markReconnecting() {
	if c.noReconnect || c.Options.FencingEnabled {
		return
	}
	for _, n := range c.Nodes {
		conn := n.Connection
		if !n.IsRemote() || conn == nil || n.unpacked || !n.RemoteTracked || n.RemoteAbsent {
			continue
		}
		if conn.Role != RoleStopped || conn.Any(Failed|ConnectFailed) || !conn.Is(Managed) {
			continue
		}
		state := document.ChildWith(c.statusXML, "node_state", "uname", n.Name)
		reachable := document.Get(state, "in_ccm") == "true" || !c.hasFailed(conn)
		n.Reconnecting = reachable && n.hasActiveHistory(c)
	}
}

// hasFailed reports whether any node has recorded a failure of the resource. A probe that found it
// running does not count.
func (c *Cluster) hasFailed(r *Resource) bool {
	for _, n := range c.Nodes {
		failure := document.ChildWith(c.History(n.Name, r.ID), "lrm_rsc_op", "id", r.ID+"_last_failure_0")
		if failure != nil && document.Get(failure, "rc-code") != "0" {
			return true
		}
	}
	return false
}
