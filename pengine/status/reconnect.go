// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// CleanDisconnectAttr is an attribute of a guest's lrm element. It is true if the guest's connection
// was working when it was stopped, and no connection attempt has finished since. The attribute cannot
// become stale, because every release replaces the lrm element when it connects to the guest.
const CleanDisconnectAttr = "clean_disconnect"

// canReconnect reports whether the cluster can reconnect to a disconnected guest node instead of
// treating it as lost. The connection must have stopped without a failure, and the guest's
// container must still be running. This happens during a live migration of the container, and if
// the guest's remote daemon restarts in maintenance mode. See also [Cluster.outlivedHolder], and for
// a remote node, [Cluster.lostMigrationTarget].
func (c *Cluster) canReconnect(n *Node) bool {
	if n.RemoteFenced || n.RemoteReset || slices.Contains(c.noReconnect, n.Name) {
		return false
	}
	if !n.IsGuest() {
		return c.lostMigrationTarget(n)
	}
	return n.Connection.Is(Managed) && (c.runsAfterCleanDisconnect(n) || c.outlivedHolder(n)) && !n.isOnHostInMaintenance()
}

// outlivedHolder reports whether a guest's container and resources are still running, and its connection has ended
// without any node recording that. This happens if the guest was migrated by hand, and its former host was lost
// while it still held the connection. The result is false once an attempt to connect has failed.
func (c *Cluster) outlivedHolder(n *Node) bool {
	if !c.Options.FencingEnabled || n.Connection.Launcher.Is(ReplicaContainer) || !c.runsOnHealthyHost(n) {
		return false
	}
	if slices.ContainsFunc(n.Connection.ActiveOn, func(holder *Node) bool { return holder.Online || !holder.Unclean }) {
		return false
	}
	state := document.ChildWith(c.statusXML, "node_state", "uname", n.Name)
	return document.Get(state, "in_ccm") == "true" && document.Get(state, "absent") == "false" &&
		document.Get(document.Child(state, "lrm"), CleanDisconnectAttr) == ""
}

// isOnHostInMaintenance reports whether maintenance keeps a guest node's connection from starting. The connection must
// run on the container's host, unless the guest is a bundle's replica.
func (n *Node) isOnHostInMaintenance() bool {
	container := n.Connection.Launcher
	isAvailable := func(host *Node) bool { return !host.Maintenance }
	return !container.Is(ReplicaContainer) && !slices.ContainsFunc(container.ActiveOn, isAvailable)
}

// runsAfterCleanDisconnect reports whether a guest's container and resources are still running, and its
// connection has stopped without a failure.
func (c *Cluster) runsAfterCleanDisconnect(n *Node) bool {
	if n.Connection.Role != RoleStopped || !c.runsOnHealthyHost(n) {
		return false
	}
	state := document.ChildWith(c.statusXML, "node_state", "uname", n.Name)
	return value.True(document.Get(document.Child(state, "lrm"), CleanDisconnectAttr))
}

// runsOnHealthyHost reports whether the history shows that a guest's container and resources are running, and neither
// the container nor the connection has failed.
func (c *Cluster) runsOnHealthyHost(n *Node) bool {
	conn, container := n.Connection, n.Connection.Launcher
	if conn.Is(Failed) {
		return false
	}
	isLost := func(host *Node) bool { return !host.Online || host.Unclean }
	if container.Is(Failed) || len(container.ActiveOn) == 0 || slices.ContainsFunc(container.ActiveOn, isLost) {
		return false
	}
	return n.hasActiveHistory(c)
}

// IsLeftDisconnected reports whether a guest node was disconnected cleanly and has to stay
// disconnected. That happens if its container is healthy but unmanaged, so the cluster can neither
// reconnect to the guest nor fence it. The guest's resources are not known to have failed, so they are left alone as
// if the guest were in maintenance. The guest may have crashed or shut down since, so its history does not prove
// that they are still running.
func (c *Cluster) IsLeftDisconnected(n *Node) bool {
	if !n.IsGuest() || n.Online || n.RemoteFenced || n.RemoteReset {
		return false
	}
	return !n.Connection.Launcher.Is(Managed) && c.runsAfterCleanDisconnect(n)
}

// keepsResourcesUnconnected reports whether a remote or guest node is disconnected only because its connection is
// unmanaged. Nothing has failed, so its resources still count as active, even if fencing is disabled.
func (c *Cluster) keepsResourcesUnconnected(n *Node) bool {
	conn := n.Connection
	if conn == nil || conn.Any(Managed|Failed|ConnectFailed) || n.RemoteFenced {
		return false
	}
	if n.IsGuest() {
		return c.runsAfterCleanDisconnect(n)
	}
	return n.RemoteTracked && !n.RemoteAbsent
}

// markReconnecting makes the cluster reconnect to remote nodes that still run resources although
// their connection is stopped. This state occurs, for example, while a connection restarts. Without
// fencing, the scheduler would otherwise ignore such a node's history and start the node's
// resources a second time. A node is not marked if its connection has already failed to start.
func (c *Cluster) markReconnecting() {
	if c.Options.FencingEnabled {
		return
	}
	for _, n := range c.Nodes {
		conn := n.Connection
		if !n.IsRemote() || conn == nil || n.unpacked || !n.RemoteTracked || n.RemoteAbsent {
			continue
		}
		if conn.Role != RoleStopped || conn.Any(Failed|ConnectFailed) || !conn.Is(Managed) || slices.Contains(c.noReconnect, n.Name) {
			continue
		}
		state := document.ChildWith(c.statusXML, "node_state", "uname", n.Name)
		reachable := document.Get(state, "in_ccm") == "true" || !c.hasFailed(conn)
		n.Reconnecting = reachable && n.hasActiveHistory(c)
	}
}

// hasFailed reports whether any node has recorded a failure of the resource. A probe that
// found the resource running is not a failure.
func (c *Cluster) hasFailed(r *Resource) bool {
	for _, n := range c.Nodes {
		failure := document.ChildWith(c.History(n.Name, r.ID), "lrm_rsc_op", "id", r.ID+"_last_failure_0")
		if failure != nil && document.Get(failure, "rc-code") != "0" {
			return true
		}
	}
	return false
}

// isPastConnectionFailure reports whether the entry is an obsolete failure of a remote connection, which has since
// been restarted on some node. If reconnect_interval is set, the failure must be ignored, or the remote node would be
// fenced.
//
// An obsolete connection failure can remain in the history for three reasons: reconnect_interval was configured after
// the failure, a member runs Quorate's first release, or the node recorded the failure while it was isolated.
//
// The result is false for failed starts and probes. They can simply expire, because their only effect is to keep the
// connection off this node.
func (h *entry) isPastConnectionFailure() bool {
	c, r := h.c, h.r
	if r.ReconnectMS == 0 || h.task == "start" || IsProbe(h.task, h.intervalMS) {
		return false
	}
	return h.wasRestarted() || c.IsRecordedStopped(r, h.n) && c.hasWorkingHolder(r)
}

// withoutFailuresOfDepartedHolder drops old failures from the sorted history of a remote connection on node n, by
// removing the entries before the last stop. It does so only if the connection has a reconnect_interval, and n has
// stopped the connection and shut down. Failures cannot be cleared on a node that is down, so they would keep the
// connection stopped until n returns.
func (c *Cluster) withoutFailuresOfDepartedHolder(r *Resource, n *Node, ops []*etree.Element) []*etree.Element {
	if r.ReconnectMS == 0 || n.Online && !n.Pending || n.Unclean || !c.IsRunByQuorate() || !c.IsRecordedStopped(r, n) {
		return ops
	}
	_, stop := findLastStartAndStop(ops)
	return ops[max(stop, 0):]
}

// hasLostConnectionToPeer reports whether another cluster node has taken over a remote connection that
// failed on node n. The sorted history on n must end with a failed monitor, optionally followed by a
// pending stop. As with [entry.isPastConnectionFailure], the remote node is not at fault. The
// connection only has to be stopped on n.
func (c *Cluster) hasLostConnectionToPeer(r *Resource, n *Node, ops []*etree.Element) bool {
	if !r.Is(IsConnection) || r.Launcher != nil || !n.Online || n.Unclean || n.Maintenance {
		return false
	}
	for _, op := range slices.Backward(ops) {
		if ExecStatus(intAttr(op, "op-status", 0)) != ExecPending || document.Get(op, "operation") != "stop" {
			return document.ID(op) == r.ID+"_last_failure_0" && uintAttr(op, "interval") > 0 && c.hasWorkingHolder(r)
		}
	}
	return false
}

// hasWorkingHolder reports whether a remote connection is running without a failure on some online node. For
// compatibility, the result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) hasWorkingHolder(r *Resource) bool {
	return c.IsRunByQuorate() && slices.ContainsFunc(c.Nodes, func(n *Node) bool {
		return n.Online && !n.Unclean && c.holdsConnection(n, r)
	})
}

// holdsConnection reports whether a node has started a connection, and every operation since
// then has succeeded.
func (c *Cluster) holdsConnection(n *Node, r *Resource) bool {
	ops, start, stop := SortedHistory(c.History(n.Name, r.ID))
	return start > stop && !slices.ContainsFunc(ops[start:], func(op *etree.Element) bool {
		return document.Get(op, "op-status") != "0" || document.Get(op, "rc-code") != "0"
	})
}
