// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
)

// UnprobedAttr is an attribute of a remote or guest node's node_state. Its value is a space-separated
// list of resources that may be active on the node although they have no history there. The list is
// written when the node is connected or disconnected.
const UnprobedAttr = "unprobed"

// KindAttr is an attribute of a remote or guest node's node_state. It is "remote" for a remote node and
// "container" for a guest node, like the node attribute #kind.
const KindAttr = "kind"

// ContainerAttr is an attribute of a guest node's node_state. It names the container in which the operations in
// the node's history ran.
const ContainerAttr = "container"

// StartFailedAttr is an attribute of a guest node's node_state. It is true if a start of the guest's container or
// connection has failed since the guest was last connected. Unlike the failure in the resource's history, it does not expire.
const StartFailedAttr = "start_failed"

// unpackRecordedRemotes creates the remote nodes that appear in the status section but are no
// longer configured. Deleting a node from the configuration does not stop the node's
// resources, so the cluster keeps tracking the node. It forgets the node once the node has
// stopped its resources or been fenced, and the history of its connection has been deleted.
func (c *Cluster) unpackRecordedRemotes() {
	for state := range document.Children(c.statusXML, "node_state") {
		name := document.Get(state, "uname")
		if document.Get(state, KindAttr) != "remote" || c.FindNode(name) != nil {
			continue
		}
		if document.Get(state, "absent") == "false" || len(c.historiesOf(name)) > 0 {
			c.createRemoteNode(name)
		}
	}
}

// unpackRecordedGuests creates the guest nodes that are no longer configured but might still run resources. Such a
// node is normally created from the history of its connection. This function handles the case in which that
// history was lost because the cluster software restarted on the guest's host.
//
// The function skips a guest whose container appears neither in the configuration nor in any history, because such
// a guest is considered down. Call the function after the containers' histories have been unpacked.
func (c *Cluster) unpackRecordedGuests() {
	for state := range document.Children(c.statusXML, "node_state") {
		name, container := document.Get(state, "uname"), document.Get(state, ContainerAttr)
		if container == "" || c.FindNode(name) != nil || c.FindResource(name, MatchExact) != nil {
			continue
		}
		if c.mayHoldGuestResources(state, container) && c.FindResource(container, MatchHistory) != nil {
			c.createRemovedResource(document.New("lrm_resource", "id", name,
				"class", "ocf", "provider", "pacemaker", "type", "remote", "container", container), nil)
		}
	}
	c.linkRemovedGuests()
}

// unprobedOn returns the resources that are listed in a node's [UnprobedAttr] and still need a
// probe. The attribute can be out of date in two ways, and the function corrects both:
//
//   - It can list resources that have since been probed, because release 70c3bf3
//     did not update it while it hosted the connection. Resources that have
//     a result in the node's history are therefore omitted.
//   - It can lack resources if the connection was stopped while the remote node was
//     unreachable. The resources in [activelist.Attr] are therefore added if the
//     node is disconnected and is not known to be idle.
func (c *Cluster) unprobedOn(n *Node, state *etree.Element) []string {
	ids := strings.Fields(document.Get(state, UnprobedAttr))
	if document.Get(state, "in_ccm") == "false" && document.Get(state, "absent") == "false" {
		for _, e := range activelist.Parse(document.Get(document.Child(state, "lrm"), activelist.Attr)) {
			if !slices.Contains(ids, e.ID) {
				ids = append(ids, e.ID)
			}
		}
	}
	return slices.DeleteFunc(ids, func(id string) bool {
		return c.hasResult(n, id) || !c.IsConfigured(id, true)
	})
}

// WasInUse reports whether a remote or guest node may be running resources that are missing from its
// history. Unlike [Node.RemoteInUse], it also works for guest nodes.
func (c *Cluster) WasInUse(n *Node) bool {
	if !n.IsGuest() {
		return n.RemoteInUse
	}
	// Read the node_state element directly. If the guest node was removed from the configuration, its node_state
	// has not been unpacked into the fields of n.
	state := c.states[n.Name]
	if document.Get(state, "absent") != "false" || intAttr(state, "node_fenced", 0) != 0 {
		return false
	}
	return document.Get(state, "in_ccm") == "true" || len(c.unprobedOn(n, state)) > 0
}

// IsUntracked reports whether the status section says nothing about a remote or guest node, because the node
// has never been connected or the section was lost. The result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) IsUntracked(n *Node) bool {
	state := c.states[n.Name]
	return document.Get(state, "absent") == "" && document.Child(state, "lrm") == nil && c.IsRunByQuorate()
}

// AwaitsConnection reports whether a remote or guest node must be connected before it can be
// assigned resources. If the result is false, the scheduler assigns resources right away, and
// their starts wait for the connection.
//
// A new remote node normally gets resources right away during the first attempt to connect.
// After a failed attempt, it has to be connected first. The node might be powered off, and its
// resources would stay stopped for as long as the cluster kept trying to connect.
//
// A guest node normally gets resources right away, because it should answer as soon as its
// container starts. It has to be connected first only after a start of its container or
// connection has failed. Even then, the guest must be known to be idle or be about to be
// fenced. Otherwise, a resource could start on another node before it had been probed in the
// guest.
//
// The result is always false for a node that already runs resources, because the scheduler
// would move those resources away. Healthy unmanaged resources are ignored here, because they
// never move.
func (n *Node) AwaitsConnection() bool {
	needsNode := func(r *Resource) bool { return r.Any(Managed | Failed) }
	return n.Connection != nil && n.awaitsConnection(n.Connection) && !slices.ContainsFunc(n.Running, needsNode)
}

func (n *Node) awaitsConnection(connection *Resource) bool {
	if n.IsGuest() {
		return n.startFailed && (n.isKnownIdle || n.RemoteReset)
	}
	return n.RemoteTracked || n.IsRemote() && connection.Is(ConnectFailed) && connection.ReconnectMS > 0
}

// fenceUnansweredGuest fences a guest node whose connection has failed to start, unless the guest is known to be
// idle. Fencing a guest means restarting its container, and the container has to be restarted after such a failure
// in any case. The benefit of fencing is that it records in the CIB that no resources run in the guest.
func (c *Cluster) fenceUnansweredGuest(n *Node) {
	if n.IsGuest() && n.startFailed && !n.isKnownIdle && n.Connection.Is(Managed) && n.Connection.Is(Failed) {
		c.FenceNode(n, "its connection failed to start", false)
	}
}

// HistoryLost reports whether a remote node may be running resources that the status
// section does not show. That is the case if the node was once connected, but the CIB
// records no operation history, fencing or shutdown for the node.
//
// Pacemaker does not detect a lost history. For compatibility, the result is always false for a CIB
// that comes from Pacemaker.
func (n *Node) HistoryLost(c *Cluster) bool {
	if !n.IsRemote() || n.RemoteTracked || n.RemoteFenced || c.wasNeverUsed(n) {
		return false
	}
	return document.Child(c.states[n.Name], "lrm") == nil && c.IsRunByQuorate()
}

// IsUnknownInMaintenance reports whether n is a remote node that is in maintenance and has no history. A node
// whose connection is unmanaged also counts as being in maintenance. The cluster does not fence a node in
// maintenance, even if the node's state is unknown. Instead, the node stays unclean, and the scheduler blocks the
// resources that might be running there.
func (c *Cluster) IsUnknownInMaintenance(n *Node) bool {
	if !n.IsRemote() || !n.Unclean {
		return false
	}
	isUnknown := n.HistoryLost(c) || c.wasNeverUsed(n) && c.IsRunByQuorate()
	return isUnknown && (n.Maintenance || n.Connection != nil && !n.Connection.Any(Managed|Blocked))
}

// IsRecordedStopped reports whether a node's history shows that a primitive is not running there.
// It also works for a node whose history was not unpacked.
func (c *Cluster) IsRecordedStopped(r *Resource, n *Node) bool {
	history := c.History(n.Name, r.PrintableID())
	return showsStopped(history) && !n.isOutdated(history)
}

// isOutdated reports whether a remote node's history of a resource is outdated. An outdated history shows the resource
// as stopped, but an interrupted migration might since have moved the resource to that node.
func (n *Node) isOutdated(history *etree.Element) bool {
	return n.RemoteInUse && slices.Contains(n.unseenArrivals, document.ID(history))
}

func showsStopped(history *etree.Element) bool {
	ops, _, stop := SortedHistory(history)
	if stop >= 0 && mayHaveRun(ops[stop]) {
		return false
	}
	return len(ops) > 0 && !slices.ContainsFunc(ops[stop+1:], func(op *etree.Element) bool {
		return !isProbeEntry(op) || ExitCode(intAttr(op, "rc-code", 0)) != ExitNotRunning
	})
}

// hasActiveHistory reports whether a remote node's history shows that any resource may be active
// there. It reads the XML directly, so it works before the history has been unpacked.
func (n *Node) hasActiveHistory(c *Cluster) bool {
	state := c.states[n.Name]
	for history := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
		if showsActive(history) {
			return true
		}
	}
	return false
}

// linkRemovedGuests links the connection of each removed guest node to the guest's container. This is a separate
// step, because the container might not have been created yet when the connection's history is read. A bundle's
// container and its connection can run on different nodes, so they can appear in the histories of different nodes.
//
// Pacemaker links a removed connection to its container only if it already knows the container when it reads the
// connection's history.
func (c *Cluster) linkRemovedGuests() {
	for _, n := range c.Nodes {
		conn := n.Connection
		if conn == nil || conn.Launcher != nil || !conn.Is(RemovedLaunched) || !c.IsRunByQuorate() {
			continue
		}
		if l := c.FindResource(document.Get(conn.XML, "container"), MatchHistory); l != nil && l != conn {
			conn.Launcher = l
			l.Launched = append(l.Launched, conn)
		}
	}
}
