// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// CleanDisconnectAttr is an attribute of a guest node's lrm element. It is true if the cluster stopped the guest's
// connection while the connection was still working. It stays true until the next attempt to connect has finished.
// The attribute cannot become stale, because a node replaces the lrm element when it connects to the guest.
const CleanDisconnectAttr = "clean_disconnect"

// canReconnect reports whether the cluster can reconnect to a disconnected guest node instead of treating the node
// as lost. That is possible if the connection stopped without a failure and the guest's container is still
// running. This state occurs during a live migration of the container, and when the guest's remote daemon restarts
// in maintenance mode.
//
// The cluster can also reconnect to a guest node in the case that [Cluster.outlivedHolder] describes. If n is a
// remote node rather than a guest node, [Cluster.lostMigrationTarget] determines the result.
func (c *Cluster) canReconnect(n *Node) bool {
	if n.RemoteFenced || n.RemoteReset || slices.Contains(c.noReconnect, n.Name) {
		return false
	}
	if !n.IsGuest() {
		return c.lostMigrationTarget(n)
	}
	return n.Connection.Is(Managed) && (c.runsAfterCleanDisconnect(n) || c.outlivedHolder(n)) && !n.isOnHostInMaintenance()
}

// outlivedHolder reports whether a guest node is still running after the loss of the cluster node that hosted its
// connection. In this state, the guest's container and resources are active, and no node has recorded that the
// connection has ended.
//
// The state arises if an administrator migrates the guest to another host by hand. The connection stays on the
// former host, which is then lost. The result is false once an attempt to connect has failed.
func (c *Cluster) outlivedHolder(n *Node) bool {
	if !c.Options.FencingEnabled || n.Connection.Launcher.Is(ReplicaContainer) || !c.runsOnHealthyHost(n) {
		return false
	}
	if slices.ContainsFunc(n.Connection.ActiveOn, func(holder *Node) bool { return holder.Online || !holder.Unclean }) {
		return false
	}
	state := c.states[n.Name]
	return document.Get(state, "in_ccm") == "true" && document.Get(state, "absent") == "false" &&
		document.Get(document.Child(state, "lrm"), CleanDisconnectAttr) == ""
}

// isOnHostInMaintenance reports whether the container of a guest node runs on a host that is in maintenance. The
// guest's connection then cannot start, because it must run on the same host as the container. The result is
// always false for a bundle replica, whose connection may run on any host.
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
	return value.True(document.Get(document.Child(c.states[n.Name], "lrm"), CleanDisconnectAttr))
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

// IsLeftDisconnected reports whether a guest node was disconnected cleanly and has to stay disconnected. That
// happens if the guest's container is healthy but unmanaged, because the cluster can then neither reconnect to the
// guest nor fence it.
//
// The guest's resources are not known to have failed, so the cluster leaves them alone, as if the guest were in
// maintenance. However, the history does not prove that the resources are still running, because the guest might
// have crashed or shut down after it was disconnected.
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

// markReconnecting sets the Reconnecting flag of each remote node that still runs resources
// although its connection is stopped. This state occurs, for example, while a connection
// restarts. The flag is not set if the connection has already failed to start.
//
// The flag is needed only if fencing is disabled. Without fencing, the scheduler ignores the history of a disconnected
// node. Without the flag, it would therefore start a second copy of the node's resources.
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
		state := c.states[n.Name]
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

// isPastConnectionFailure reports whether the entry is an obsolete failure of a remote
// connection, meaning that the connection has since been restarted on some node. If
// reconnect_interval is set, such a failure must be ignored, or it would cause the remote node
// to be fenced.
//
// An obsolete failure can remain in the history for two reasons:
//
//   - reconnect_interval was configured only after the failure.
//   - The cluster node recorded the failure while it was isolated from the cluster.
//
// The result is false for a failed start or probe. Such a failure only bans the connection
// from one cluster node, so it can be left to expire.
func (h *entry) isPastConnectionFailure() bool {
	c, r := h.c, h.r
	if r.ReconnectMS == 0 || h.task == "start" || IsProbe(h.task, h.intervalMS) {
		return false
	}
	return h.wasRestarted() || c.IsRecordedStopped(r, h.n) && c.hasWorkingHolder(r)
}

// withoutFailuresOfDepartedHolder removes obsolete failures from the sorted history of a remote connection on cluster
// node n. It does so if the connection has a reconnect_interval, and n has stopped the connection and then shut down.
// In that case, the function returns only the entries from the last stop onward. Otherwise, it returns the history
// unchanged.
//
// The cluster cannot clear failures on a node that is down. If the failures were not removed here, they would keep
// the connection stopped until n rejoined the cluster.
func (c *Cluster) withoutFailuresOfDepartedHolder(r *Resource, n *Node, ops []*etree.Element) []*etree.Element {
	if r.ReconnectMS == 0 || n.Online && !n.Pending || n.Unclean || !c.IsRunByQuorate() || !c.IsRecordedStopped(r, n) {
		return ops
	}
	_, stop := findLastStartAndStop(ops)
	return ops[max(stop, 0):]
}

// hasLostConnectionToPeer reports whether a remote connection has failed on cluster node n and is now working on
// another cluster node. The result is true only if the sorted history on n ends with a failed monitor, which may
// be followed by a pending stop. The remote node is not at fault in this case (see also
// [entry.isPastConnectionFailure]). The only recovery that is needed is to stop the connection on n.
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
