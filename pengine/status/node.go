// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
)

// AttrName is the built-in node attribute that holds the node's name.
const AttrName = "#uname"

// NodeID is a node's ID in the CIB.
type NodeID string

// A Node is a cluster node, remote node or guest node, with its state.
type Node struct {
	ID        NodeID
	Name      string
	Remote    bool      // the node is a remote or guest node
	Base      Score     // initial score for all resources; -Infinity if none may run
	BaseProbe ProbeMode // default probe mode for all resources
	Index     int       // index in Cluster.Nodes
	serial    int       // position in the order of creation

	Online, Unclean, Pending  bool
	Standby, StandbyOnFail    bool
	Maintenance, Shutdown     bool
	Seen, ExpectedUp          bool // whether the node has a node_state, and whether it should be a member
	IsDC                      bool
	NoProbes                  bool // a remote node with resource-discovery-enabled=false
	RemoteReset, RemoteFenced bool
	// ResetReason says why a guest node must be fenced. It is empty if the cause is a failure of the
	// guest's container resource.
	ResetReason string
	// RemoteAbsent is set if the remote node was fenced or has shut down. The scheduler assigns no resources to
	// the node until the node is connected again.
	//
	// Pacemaker has no such flag, and does assign resources to an absent node. Those resources then stay stopped
	// until every cluster node has tried to connect to the absent node.
	RemoteAbsent      bool
	RemoteMaintenance bool
	// RemoteTracked is set if this remote node's node_state has an "absent" attribute. Quorate's
	// controller maintains that attribute, but Pacemaker never writes it.
	RemoteTracked bool
	// RemoteInUse is set if this remote node was connected, and has not been disconnected or fenced since then.
	// The flag stays set if the cluster node that hosted the connection is lost. It is also set for a disconnected
	// node whose Unprobed list is not empty.
	RemoteInUse bool
	// startFailed is the value of a guest node's [StartFailedAttr].
	startFailed bool
	// isKnownIdle is set if a remote or guest node is disconnected, and its history is known to include every
	// resource that might be running there.
	isKnownIdle bool
	// Unprobed lists the history IDs of the resources that may be active on the node even if they
	// have no history there. See [UnprobedAttr] and [activelist.Attr].
	Unprobed []string
	// UnprobedPromoted lists those resources of Unprobed that the node last knew to be promoted.
	UnprobedPromoted []string
	// reprobes holds the words of the node's [ReprobeAttr].
	reprobes map[string]bool
	// removedUnprobed lists the resources that may be active on the node, but have no history there and are no longer
	// configured.
	removedUnprobed []activelist.Entry
	// unseenArrivals lists the resources that might have migrated to this remote node, even though the node's
	// history does not show them as active.
	unseenArrivals []string
	// Reconnecting is set if the connection to a remote or guest node is about to be
	// started again. Such a node counts as online.
	Reconnecting bool
	// MigratingTo lists the nodes to which resources might still be migrating from this node. These are the
	// targets of failed migrations that might yet complete. If this node is unclean, the targets of pending
	// migrations are listed too.
	MigratingTo []*Node
	// MigrationPending is set while a migrate_to operation is moving a resource to this node. The scheduler also sets
	// the field if the source of an unfinished migration to this node is about to be fenced. Setting the field delays
	// this node's shutdown.
	MigrationPending   bool
	FeatureSet         string
	Member, Controller int64 // the times at which the node joined the membership and the controller group
	Join, Expected     string
	Attrs, Utilization map[string]string
	Running            []*Resource // primitives that are active on the node
	Connection         *Resource   // connection resource of a remote or guest node
	Priority           int         // sum of the priorities of the node's active resources
	unpacked           bool
}

// IsGuest reports whether the node runs inside a cluster resource, such as a VM or container.
func (n *Node) IsGuest() bool {
	return n != nil && n.Remote && n.Connection != nil && n.Connection.Launcher != nil
}

// IsRemote reports whether the node is a remote node but not a guest node.
func (n *Node) IsRemote() bool {
	return n != nil && n.Remote && (n.Connection == nil || n.Connection.Launcher == nil)
}

// Attr returns the value of a node attribute as a particular resource sees it. The second argument
// is that resource's container-attribute-target meta-attribute. If its value is "host" and n is a
// guest node, the attribute is read from the guest's host.
func (n *Node) Attr(name, target string, host func(*Resource) *Node) (string, bool) {
	if n == nil {
		return "", false
	}
	if n.IsGuest() && strings.EqualFold(target, "host") {
		h := host(n.Connection.Launcher)
		if h == nil {
			return "", false
		}
		v, ok := h.Attrs[name]
		return v, ok
	}
	v, ok := n.Attrs[name]
	return v, ok
}

// CurrentHost returns the first node on which the resource is active, or nil.
func CurrentHost(r *Resource) *Node {
	if len(r.ActiveOn) == 0 {
		return nil
	}
	return r.ActiveOn[0]
}

// ShutdownRequested reports whether the node has requested a shutdown.
func (n *Node) ShutdownRequested() bool {
	v, ok := n.Attrs["shutdown"]
	return ok && v != "0"
}

// FindNode returns the node with the given name, ignoring case, or nil.
func (c *Cluster) FindNode(name string) *Node {
	if n := c.nodeNamed[name]; n != nil {
		return n
	}
	for _, n := range c.Nodes {
		if strings.EqualFold(n.Name, name) {
			return n
		}
	}
	return nil
}

// FindNodeID returns the node with the given ID, or nil.
func (c *Cluster) FindNodeID(id string) *Node {
	for _, n := range c.Nodes {
		if strings.EqualFold(string(n.ID), id) {
			return n
		}
	}
	return nil
}

func (c *Cluster) findNodeAny(id, name string) *Node {
	if n := c.FindNodeID(id); n != nil {
		return n
	}
	return c.FindNode(name)
}

// createNode creates a node and inserts it into the sorted node list.
func (c *Cluster) createNode(id, name, typ string, score Score) *Node {
	n := &Node{
		ID:          NodeID(id),
		Name:        name,
		serial:      len(c.Nodes),
		Base:        score,
		Attrs:       map[string]string{},
		Utilization: map[string]string{},
	}
	// Rules and colocations need these attributes even for a new remote or guest node, which has no entry in the CIB yet.
	n.Attrs[AttrName], n.Attrs["#id"] = name, id
	switch strings.ToLower(typ) {
	case "", "member":
		n.Attrs["#kind"] = "cluster"
	case "remote":
		n.Remote = true
		n.Attrs["#kind"] = "remote"
		c.HaveRemoteNodes = true
	default:
		c.errorf("ignoring node %s with unrecognized type '%s'", name, typ)
		return nil
	}
	if namesake := c.FindNode(name); namesake != nil {
		delete(c.nodeNamed, namesake.Name)
	} else {
		c.nodeNamed[name] = n
	}
	at, _ := slices.BinarySearchFunc(c.Nodes, name, func(o *Node, name string) int { return CompareNames(o.Name, name) })
	c.Nodes = slices.Insert(c.Nodes, at, n)
	for i, o := range c.Nodes {
		o.Index = i
	}
	return n
}

// CanFence reports whether the cluster can fence the node. If n is nil, it reports whether fencing
// is possible in general.
func (c *Cluster) CanFence(n *Node) bool { return c.canFence(n, 0) }

func (c *Cluster) canFence(n *Node, depth int) bool {
	switch {
	// Stop the recursion. The status section has a loop, in which a container runs inside its own guest node.
	case depth > len(c.Nodes):
		return false
	case n.IsGuest():
		for _, h := range n.Connection.Launcher.ActiveOn {
			if !h.Online && !c.canFence(h, depth+1) {
				return false
			}
		}
		return true
	case !c.Options.FencingEnabled || !c.HaveFencing || c.IsUnknownInMaintenance(n):
		return false
	case c.Quorate || c.Options.NoQuorum == NoQuorumIgnore:
		return true
	case n == nil || !n.Online:
		return false
	}
	if n.Remote && !c.Options.FenceRemoteWithoutQuorum {
		for _, o := range c.Nodes {
			if n.Connection.Allowed.On(o) != nil && !o.Online {
				return false
			}
		}
	}
	return true
}

// FenceNode marks a node for fencing. A guest node is fenced by restarting its VM or container
// resource, so that resource is marked for recovery instead.
func (c *Cluster) FenceNode(n *Node, reason string, priorityDelay bool) {
	switch {
	case n.IsGuest():
		l := n.Connection.Launcher
		if !l.Is(Failed) && l.Is(Managed) {
			n.RemoteReset, n.ResetReason = true, reason
			l.Set(Failed | StopIfFailed)
		}
	case n.Remote && n.Connection != nil && n.Connection.Is(RemovedLaunched):
		n.Connection.Set(Failed | StopIfFailed)
	case n.IsRemote() && c.wasNeverUsed(n):
		n.Unclean = false
		c.warnf("not fencing remote node %s, because it has never been connected and has never run a resource", n.Name)
	case n.IsRemote() && n.RemoteAbsent && len(n.Running) == 0:
		n.Unclean = false // the node shut down or was fenced, and has not been connected since
	case n.IsRemote():
		if n.Connection == nil || n.Connection.Is(Managed) {
			n.RemoteReset = true
		}
		n.Unclean = true
		c.addIntent(Intent{Kind: IntentFence, Node: n, Reason: reason})
	case n.Unclean: // already marked
	default:
		n.Unclean = true
		c.addIntent(Intent{Kind: IntentFence, Node: n, Reason: reason, PriorityDelay: priorityDelay})
	}
}

// fenceAfterFailure fences the node on which a resource has failed. A guest node cannot be fenced while its
// container is unmanaged, so in that case the resource is blocked instead.
func (c *Cluster) fenceAfterFailure(r *Resource, n *Node) {
	c.FenceNode(n, r.ID+" failed there", false)
	if n.IsGuest() && !n.Connection.Launcher.Is(Managed) && r.Is(Managed) && c.IsRunByQuorate() {
		c.warnf("resource %s is blocked, because guest node %s cannot be fenced while its container %s is unmanaged",
			r.ID, n.Name, n.Connection.Launcher.ID)
		r.Clear(Managed)
		r.Set(Blocked)
	}
}

// wasNeverUsed reports whether a remote node is configured but has never been used. Such a node has
// never been connected, has no history, and has no entry in the nodes section. Unlike Pacemaker,
// Quorate does not fence such a node.
//
// After the status section has been erased, the entry in the nodes section is the only evidence
// that the node was used. The controller must therefore write that entry before it runs anything on
// a remote node.
func (c *Cluster) wasNeverUsed(n *Node) bool {
	if n.Connection == nil ||
		document.ChildWith(document.At(c.Root, "configuration", "nodes"), "node", "id", string(n.ID)) != nil {
		return false
	}
	for state := range document.Children(c.statusXML, "node_state") {
		own := document.Get(state, "uname") == n.Name || document.ID(state) == string(n.ID)
		for h := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			connection := document.ID(h) == n.Connection.ID
			if !own && !connection {
				continue
			}
			for op := range document.Children(h, "lrm_rsc_op") {
				rc := ExitCode(intAttr(op, "rc-code", 0))
				if own || connection && rc == ExitOK && document.Get(op, "operation") != "stop" {
					return false
				}
			}
		}
	}
	return true
}

// recheck records a time at which the scheduler's result might change even if the CIB stays the same.
func (c *Cluster) recheck(t time.Time) { c.Recheck(t) }

// Recheck sets RecheckBy to t if t is in the future and earlier than the current value.
func (c *Cluster) Recheck(t time.Time) {
	if t.After(c.Now) && (c.RecheckBy.IsZero() || t.Before(c.RecheckBy)) {
		c.RecheckBy = t
	}
}
