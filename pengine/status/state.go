// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// unpackStatus unpacks tickets and node states, and then the operation histories. The history of a
// remote or guest node is unpacked only after the state of its connection is known.
func (c *Cluster) unpackStatus() {
	c.Tickets = map[string]*Ticket{}
	for e := range document.Children(c.statusXML, "") {
		switch e.Tag {
		case "tickets":
			for t := range document.Children(e, "ticket_state") {
				c.unpackTicket(t)
			}
		case "node_state":
			c.unpackNodeState(e)
		}
	}
	c.fenceDepartingNodesWithoutQuorum()
	for pass := 0; pass <= len(c.Nodes) && c.unpackHistories(c.historyReady); pass++ {
	}
	c.unpackRecordedGuests()
	c.markReconnecting()
	// Unpack the remaining histories. The history of a disconnected remote node is needed to decide
	// whether to fence the node, and to find its shutdown locks.
	c.unpackHistories(func(n *Node) bool {
		return c.Options.FencingEnabled || c.historyReady(n) || c.keepsResourcesUnconnected(n) || n.IsGuest() && c.canReconnect(n) ||
			c.Options.ShutdownLock && n.IsRemote() && n.Connection != nil
	})
	for _, r := range c.stopNeeded {
		if n := r.CurrentNode(); n != nil {
			c.requestStop(r, n)
		}
	}
	for _, n := range c.Nodes {
		if !n.Remote {
			continue
		}
		if n.Shutdown && n.Connection != nil {
			n.Connection.SetNextRole(RoleStopped, "remote shutdown")
		}
		if !n.unpacked {
			c.determineRemoteOnline(n)
			if c.IsRunByQuorate() {
				n.applyStandbyAndMaintenance() // Pacemaker ignores the permanent attributes of a node without a node_state.
			}
		}
		c.fenceUnansweredGuest(n)
		if n.Unclean && c.isUnknownButUnused(n) {
			n.Unclean = false
		}
		if c.Options.StartupFencing && c.IsAbandoned(n) {
			c.FenceNode(n, "its connection was deleted while it may have been running resources", false)
		}
	}
	c.stopOnMigrationTargets()
	c.recoverFailedMigrations()
	c.assignSourceStops()
	c.activateHeldMigrations()
}

// isUnknownButUnused reports whether a remote node is exempt from startup fencing because it
// has never been connected. The exemption applies even if the node's connection is disabled or
// banned.
//
// If the connection is unmanaged, the node is exempt only after an attempt to connect has failed. Until then, the node
// might be running resources of which the cluster has lost all records. For a CIB that comes from Pacemaker, the node
// of a managed connection is also exempt only after a failed attempt.
func (c *Cluster) isUnknownButUnused(n *Node) bool {
	if !n.IsRemote() || !c.wasNeverUsed(n) {
		return false
	}
	return n.Connection.Is(ConnectFailed) || n.Connection.Is(Managed) && c.IsRunByQuorate()
}

// Ticket returns the ticket with the given ID. If there is none, it creates one that is not
// granted.
func (c *Cluster) Ticket(id string) *Ticket {
	t := c.Tickets[id]
	if t == nil {
		t = &Ticket{ID: id, LastGranted: -1, State: map[string]string{}}
		if c.Tickets == nil {
			c.Tickets = map[string]*Ticket{}
		}
		c.Tickets[id] = t
	}
	return t
}

func (c *Cluster) unpackTicket(e *etree.Element) {
	id := document.ID(e)
	if id == "" {
		return
	}
	t := c.Ticket(id)
	for _, a := range e.Attr {
		if a.Key != "id" {
			t.State[a.Key] = a.Value
		}
	}
	t.Granted = value.True(t.State["granted"])
	if n, ok := value.Int(t.State["last-granted"]); ok {
		t.LastGranted = n
	}
	t.Standby = value.True(t.State["standby"])
}

// JoinedWithoutQuorumAttr is a node_state attribute that exempts a node from no-quorum-policy=fence. The DC sets
// the attribute for each idle node that joined the cluster after quorum was lost. It adds the attribute to the CIB
// that it passes to the scheduler.
const JoinedWithoutQuorumAttr = "joined_without_quorum"

func (c *Cluster) unpackNodeState(e *etree.Element) {
	id, ok := document.Lookup(e, "id")
	if !ok {
		c.errorf("ignoring invalid node_state entry without id")
		return
	}
	n := c.findNodeAny(id, document.Get(e, "uname"))
	if n == nil {
		// Warn about the node_state of a removed node, unless its "absent" attribute is true. Stopping and deleting a
		// guest node always leaves behind a node_state with absent=true, so such an element is normal.
		if !value.True(document.Get(e, "absent")) {
			c.warnf("ignoring recorded state for removed node %s", id)
		}
		return
	}
	n.unpackReprobes(e)
	if n.Remote {
		n.RemoteFenced = parseIntAtLeast(document.Get(e, "node_fenced"), 0, 0) != 0
		n.RemoteAbsent = value.True(document.Get(e, "absent")) && !n.IsGuest()
		n.RemoteTracked = document.Get(e, "absent") != "" && !n.IsGuest()
		connected := value.True(document.Get(e, "in_ccm"))
		if !n.RemoteFenced && !n.RemoteAbsent {
			n.Unprobed = c.unprobedOn(n, e)
			if connected {
				c.unpackActiveList(n, e)
			}
		}
		isInUse := !n.RemoteFenced && (connected || len(n.Unprobed) > 0)
		n.RemoteInUse = n.RemoteTracked && isInUse
		n.isKnownIdle = document.Get(e, "absent") != "" && !isInUse
		n.startFailed = value.True(document.Get(e, StartFailedAttr))
		return
	}
	c.unpackActiveList(n, e)
	c.unpackNodeAttrs(document.Child(e, "transient_attributes"), n, true)
	n.applyStandbyAndMaintenance()
	n.FeatureSet = n.Attrs["#feature-set"]
	n.Unclean = false
	n.Seen = true
	c.determineOnline(e, n)
	if !c.Quorate && n.Online && c.Options.NoQuorum == NoQuorumFence && document.Get(e, JoinedWithoutQuorumAttr) != "true" {
		if n.Shutdown && c.IsRunByQuorate() {
			c.departing = append(c.departing, n)
			return
		}
		c.FenceNode(n, noQuorumReason, false)
	}
}

const noQuorumReason = "cluster does not have quorum"

// fenceDepartingNodesWithoutQuorum applies no-quorum-policy=fence to the nodes that are shutting down. It fences
// these nodes only if some cluster node is offline and unclean. Without this condition, an orderly shutdown of the
// whole cluster would cause fencing, because the last nodes to stop always lose quorum. Pacemaker has no such
// condition, and always fences these nodes.
func (c *Cluster) fenceDepartingNodesWithoutQuorum() {
	if !slices.ContainsFunc(c.Nodes, func(n *Node) bool { return !n.Remote && !n.Online && n.Unclean }) {
		return
	}
	for _, n := range c.departing {
		c.FenceNode(n, noQuorumReason, false)
	}
}

// applyStandbyAndMaintenance puts a node in standby or maintenance if its attributes say so.
func (n *Node) applyStandbyAndMaintenance() {
	n.Standby = n.Standby || value.True(n.Attrs["standby"])
	n.Maintenance = n.Maintenance || value.True(n.Attrs["maintenance"])
}

// determineOnline determines whether a cluster node is online.
func (c *Cluster) determineOnline(e *etree.Element, n *Node) {
	n.Join, n.Expected = document.Get(e, "join"), document.Get(e, "expected")
	n.Member, n.Controller = c.memberSince(e), controllerSince(e)
	n.Shutdown = n.ShutdownRequested()
	if !n.Shutdown && n.Expected == "member" {
		n.ExpectedUp = true
	}
	if c.Options.FencingEnabled {
		n.Online = c.onlineFencing(e, n)
	} else {
		n.Online = c.onlineNoFencing(n)
	}
	if !n.Online || n.Shutdown {
		n.Base = -Infinity
	}
}

// memberSince returns the Unix time at which a node joined the membership. It returns 0 if the node
// is not a member and -1 if its membership is unknown.
func (c *Cluster) memberSince(e *etree.Element) int64 {
	v, has := document.Lookup(e, "in_ccm")
	if !has {
		return -1
	}
	if b, ok := value.Bool(v); ok {
		if b {
			return c.Now.Unix()
		}
		return 0
	}
	n, ok := value.Int(v)
	if !ok || n < 0 {
		return -1
	}
	return n
}

func controllerSince(e *etree.Element) int64 {
	switch v := document.Get(e, "crmd"); v {
	case "", "offline":
		return 0
	case "online":
		return 1
	default:
		n, _ := value.Int(v)
		return max(n, 0)
	}
}

func (c *Cluster) onlineNoFencing(n *Node) bool {
	switch {
	case n.Member <= 0:
	case n.Controller > 0:
		return n.Join == "member"
	case n.ExpectedUp:
		c.FenceNode(n, "peer is unexpectedly down", false)
	}
	return false
}

func (c *Cluster) onlineFencing(e *etree.Element, n *Node) bool {
	if n.Member == 0 && n.Expected == "" && c.Options.StartupFencing && c.IsRunByQuorate() {
		// Treat the node as unseen even though it has a node_state element. That element is created when a node
		// briefly joins the ring or when one of its attributes is set. Neither event reveals which resources the
		// node runs.
		c.FenceNode(n, "peer has not been seen by the cluster", false)
		return false
	}
	if n.Shutdown && (!n.isFencingRequested() || !c.IsRunByQuorate()) { // Pacemaker ignores terminate during a shutdown.
		return n.Controller > 0
	}
	if n.Member < 0 {
		c.FenceNode(n, "peer has not been seen by the cluster", false)
		return false
	}
	_, expects := document.Lookup(e, "expected")
	switch {
	case n.Join == "banned":
		c.FenceNode(n, "peer failed Pacemaker membership criteria", false)
	case n.isFencingRequested():
		if c.wasFencedAsRequested(n) {
			return false
		}
		c.FenceNode(n, "fencing was requested", false)
	case !expects || n.Expected == "down":
		if c.pendingTooLong(n) {
			c.FenceNode(n, "peer pending timed out on joining the process group", false)
		} else if n.Member > 0 || n.Controller > 0 {
			n.Standby, n.Pending = true, true
		}
	case n.Member <= 0:
		c.FenceNode(n, "peer is no longer part of the cluster", true)
	case n.Controller <= 0:
		c.FenceNode(n, "peer process is no longer available", false)
	case n.Join == "member":
	case n.Join == "pending" || n.Join == "down":
		n.Standby, n.Pending = true, true
	default:
		c.FenceNode(n, "peer was in an unknown state", false)
	}
	return n.Member > 0
}

// wasFencedAsRequested reports whether a node with a terminate attribute is known to be down. In a
// Quorate cluster, join="down" is not enough, because the DC also writes that value for a node that is
// merely lost. The node must have expected="down" too.
func (c *Cluster) wasFencedAsRequested(n *Node) bool {
	return n.Member <= 0 && n.Controller <= 0 && n.Join == "down" && (n.Expected == "down" || !c.IsRunByQuorate())
}

// isFencingRequested reports whether the node's terminate attribute requests fencing.
func (n *Node) isFencingRequested() bool {
	return IsFencingRequest(n.Attrs[TerminateAttr])
}

// TerminateAttr is the transient node attribute with which an administrator requests the fencing of a node.
const TerminateAttr = "terminate"

// TerminatePending is a value of [TerminateAttr] that requests fencing, like "true". A DC of release ad9bb27 changes
// the attribute to this value when the node is lost.
const TerminatePending = "pending"

// IsFencingRequest reports whether a value of the attribute [TerminateAttr] requests fencing.
func IsFencingRequest(v string) bool {
	if b, ok := value.Bool(v); ok {
		return b
	}
	i, ok := value.Int(v)
	return ok && i > 0 || v == TerminatePending
}

func (c *Cluster) pendingTooLong(n *Node) bool {
	ms := c.Options.NodePendingTimeoutMS
	if ms == 0 || n.Member <= 0 || n.Controller > 0 {
		return false
	}
	limit := time.Unix(n.Member+int64((ms+500)/1000), 0)
	if !c.Now.Before(limit) {
		return true
	}
	c.recheck(limit)
	return false
}

// determineRemoteOnline determines whether a remote or guest node is online.
func (c *Cluster) determineRemoteOnline(n *Node) {
	r := n.Connection
	if r == nil {
		n.Online = false
		return
	}
	l := r.Launcher
	var host *Node
	if l != nil && len(r.ActiveOn) == 1 {
		host = r.ActiveOn[0]
	}
	if r.Role == RoleStarted {
		n.Online = !r.Is(StartPending) || !n.awaitsConnection(r) || n.hasActiveHistory(c)
		if n.RemoteAbsent && !n.hasActiveHistory(c) {
			// The history shows the connection as started, but the node has been fenced or disconnected since then.
			// Keep the node offline, so that the cluster neither unfences it yet nor moves resources to it.
			n.Online = false
		}
		if r.NextRole == RoleStopped {
			n.Shutdown = true
		}
	}
	switch {
	case n.Reconnecting || c.canReconnect(n):
		n.Online, n.Reconnecting = true, true
	case l != nil && l.Is(Failed):
		n.Online, n.RemoteReset = false, true
	case r.Is(Failed):
		n.Online = false
	case r.Role == RoleStopped || l != nil && l.Role == RoleStopped:
		n.Online, n.RemoteReset = false, false
	case host != nil && !host.Online && host.Unclean:
		n.Online, n.RemoteReset = false, true
		if c.WasInUse(n) && !slices.Contains(l.ActiveOn, host) {
			// The cluster node that hosts the connection is lost, but the bundle's container runs on a different
			// node. Fencing the lost node will not stop the container, so fence the guest node too.
			c.FenceNode(n, "the cluster node that runs its connection is lost", false)
		}
	}
}

// unpackRemoteAttrs unpacks the attributes and state of a remote or guest node.
func (c *Cluster) unpackRemoteAttrs(n *Node, e *etree.Element) {
	n.RemoteMaintenance = parseIntAtLeast(document.Get(e, "node_in_maintenance"), 0, 0) != 0
	r := n.Connection
	if !n.RemoteReset && (n.Online || !n.HistoryLost(c)) {
		n.Unclean = false
		n.Seen = true
	}
	c.unpackNodeAttrs(document.Child(e, "transient_attributes"), n, true)
	if n.ShutdownRequested() {
		n.Shutdown = true
	}
	n.applyStandbyAndMaintenance()
	if r != nil && !r.Is(Managed) {
		n.Maintenance = true
	}
	// Pacemaker ignores a request to fence a remote or guest node through the terminate attribute.
	if n.isFencingRequested() && n.mayBeUp() && c.Options.FencingEnabled && c.IsRunByQuorate() {
		n.RemoteAbsent = false // Fence the node even if it runs no resources.
		c.FenceNode(n, "fencing was requested", false)
	}
	if v, has := n.Attrs["resource-discovery-enabled"]; has && !value.True(v) {
		c.warnf("support for the resource-discovery-enabled node attribute is deprecated")
		if !n.IsRemote() || c.Options.FencingEnabled {
			n.NoProbes = true
		}
	}
}

// mayBeUp reports whether the machine of a remote or guest node might be running, even if it is disconnected.
func (n *Node) mayBeUp() bool {
	if n.IsGuest() {
		return n.Online || n.Connection.Launcher.Role == RoleStarted && !n.RemoteFenced
	}
	return n.Online || n.Connection != nil && !n.RemoteFenced
}

// unpackHistories unpacks each remaining node history that can be unpacked by now; see [Cluster.historyReady]. The
// result reports whether any history was unpacked.
func (c *Cluster) unpackHistories(ready func(*Node) bool) bool {
	any := false
	for e := range document.Children(c.statusXML, "node_state") {
		id, ok1 := document.Lookup(e, "id")
		name, ok2 := document.Lookup(e, "uname")
		if !ok1 || !ok2 {
			continue
		}
		n := c.findNodeAny(id, name)
		if n == nil || n.unpacked || !ready(n) {
			continue
		}
		if n.Remote {
			c.determineRemoteOnline(n)
			c.unpackRemoteAttrs(n, e)
			c.unpackActiveListOfRemovedGuest(n, e)
			c.unpackUnseenArrivals(n, e)
		}
		n.unpacked = true
		c.unpackHistory(n, c.withAssumedHistories(n, e))
		c.linkRemovedGuests()
		any = true
	}
	return any
}

// historyReady reports whether a node's history can be unpacked yet. The history of a remote or guest node can be
// unpacked only once the node's connection is known to be started. The start of the connection is recorded in the
// history of the cluster node that hosts it, and that history might come later in the status section.
func (c *Cluster) historyReady(n *Node) bool {
	r := n.Connection
	switch {
	case n.IsGuest():
		return r.Role == RoleStarted && r.Launcher.Role == RoleStarted
	case n.IsRemote():
		return r != nil && (r.Role == RoleStarted || n.Reconnecting)
	}
	return c.Options.FencingEnabled || c.Options.ShutdownLock || n.Online
}

// History returns the lrm_resource element of a resource on a node, or nil. Most nodes are never
// looked up, so a node's index of histories is built only on first use.
func (c *Cluster) History(node, rsc string) *etree.Element {
	of := c.histories[node]
	if of == nil {
		of = map[string]*etree.Element{}
		for e := range document.Children(c.statusXML, "node_state") {
			if document.Get(e, "uname") != node {
				continue
			}
			for h := range document.Children(document.At(e, "lrm", "lrm_resources"), "lrm_resource") {
				if id := document.ID(h); of[id] == nil {
					of[id] = h
				}
			}
		}
		if c.histories == nil {
			c.histories = map[string]map[string]*etree.Element{}
		}
		c.histories[node] = of
	}
	return of[rsc]
}
