// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

// Attributes in the status of a remote or guest node.
const (
	// AddressAttr is an attribute of the node_state element. It holds the [ConnectionAddress] of the machine on
	// which the operations in the node's history ran.
	AddressAttr = "address"
	// ReleasedByAttr is an attribute of the lrm element, like [CleanDisconnectAttr]. It is set if the remote daemon
	// shut down during maintenance, which leaves the node's resources running. The value is the name of the node that
	// was in maintenance. That node is either the remote or guest node itself, or the cluster node that hosted the
	// connection.
	ReleasedByAttr = "released_by"
)

// ConnectionAddress returns the host and port of a remote or guest node, given the parameters of its
// connection resource.
func ConnectionAddress(node string, params map[string]string) string {
	return cmp.Or(params["addr"], params["server"], node) + " " + cmp.Or(params["port"], "3121")
}

// MachineAttrs returns the node_state attributes that describe the machine of a remote or guest node, as a list of
// alternating names and values. For a remote node, pass "" as the container.
func MachineAttrs(address, container string) []string {
	kind := "container"
	if container == "" {
		kind = "remote"
	}
	return []string{AddressAttr, address, KindAttr, kind, ContainerAttr, container}
}

// IsReaddressed reports whether the configured address of a connected remote or guest node has changed.
// The connection must then be restarted, and the new address may belong to another machine.
func (c *Cluster) IsReaddressed(n *Node) bool {
	conn := n.Connection
	if conn == nil || !n.Online || !conn.Is(Managed) || conn.Any(Failed|Removed) || conn.InBundle() {
		return false
	}
	state := c.states[n.Name]
	if document.Get(state, "absent") == "" {
		// Pacemaker wrote this node_state. After an address change, Pacemaker only restarts the connection.
		return false
	}
	recorded := document.Get(state, AddressAttr)
	return slices.ContainsFunc(conn.ActiveOn, func(holder *Node) bool {
		if !holder.Online || holder.Unclean || recorded == ConnectionAddress(n.Name, c.Params(conn, holder)) {
			return false
		}
		// The recorded address might be stale, because release 70c3bf3 did not update it. Confirm the change
		// by comparing the parameter digests.
		ops, start, stop := SortedHistory(c.History(holder.Name, conn.ID))
		if start <= stop {
			return false
		}
		_, reloads := c.RestartDigest(ops[start])
		result := c.CompareDigest(conn, ops[start], holder).Result
		return result == DigestRestart || result == DigestChanged && !reloads
	})
}

// extendHolderMaintenance keeps a connection resource unmanaged after its remote daemon has
// shut down during maintenance and left resources running. Otherwise, the remote node would be
// fenced because of those resources. The connection stays unmanaged until the node that
// [ReleasedByAttr] names leaves maintenance.
//
// For a remote node, the function acts only if the node has active or unprobed resources. For a guest node, it always
// acts, because the cluster would restart the guest after a failed attempt to connect.
func (c *Cluster) extendHolderMaintenance() {
	for state := range document.Children(c.statusXML, "node_state") {
		name := document.Get(document.Child(state, "lrm"), ReleasedByAttr)
		if name == "" || value.True(document.Get(state, "in_ccm")) {
			continue
		}
		n, holder := c.FindNode(document.Get(state, "uname")), c.FindNode(name)
		if n == nil || n.Connection == nil || holder == nil {
			continue
		}
		if !n.IsGuest() && !n.hasActiveHistory(c) && len(c.unprobedOn(n, state)) == 0 {
			continue
		}
		transient := map[string]string{}
		holderState := c.states[holder.Name]
		rule.Blocks(document.Child(holderState, "transient_attributes"), "instance_attributes", "", c.ruleInput(), transient)
		if value.True(cmp.Or(transient["maintenance"], holder.Attrs["maintenance"])) {
			n.Connection.Clear(Managed)
			n.Connection.Set(InMaintenance)
		}
	}
}

// ConnectedNode returns the cluster node that currently hosts a connection and can forward actions through it. The
// result is nil if there is no such node.
//
// In particular, the result is nil while the connection is migrating, and after its migration has failed. The
// connection resource then counts as active on two cluster nodes, but neither node is connected. In contrast, a cluster
// node still counts as connected after the connection's monitor has failed, because the node reconnects when it
// forwards the next action.
func (c *Cluster) ConnectedNode(conn *Resource) *Node {
	for _, n := range conn.ActiveOn {
		ops, start, stop := SortedHistory(c.History(n.Name, conn.ID))
		if n.Online && !n.Unclean && start > stop && !slices.ContainsFunc(ops[start:], leavesDisconnected) {
			return n
		}
	}
	return nil
}

// leavesDisconnected reports whether an operation of a connection resource leaves its cluster
// node without a connection to the remote node. That is true of a stop, a migrate_to, and a
// failed start or migrate_from.
func leavesDisconnected(op *etree.Element) bool {
	switch document.Get(op, "operation") {
	case "stop", "migrate_to":
		return true
	case "start", "migrate_from":
		return !isPendingEntry(op) && document.Get(op, "rc-code") != "0"
	}
	return false
}

// lostMigrationTarget reports whether the connection to remote node n has failed only because the target of its
// migration was lost. That target is a cluster node. The connection needs recovery in that case, but nothing suggests
// that n itself is unreachable.
func (c *Cluster) lostMigrationTarget(n *Node) bool {
	conn := n.Connection
	if !n.RemoteInUse || !conn.Is(Failed|Managed) {
		return false
	}
	handedOver := false
	for _, holder := range conn.ActiveOn {
		ops, _, _ := SortedHistory(c.History(holder.Name, conn.ID))
		if len(ops) == 0 {
			continue
		}
		switch last := ops[len(ops)-1]; {
		case isHandover(last):
			handedOver = true
		case ExecStatus(intAttr(last, "op-status", 0)) != ExecPending:
			return false
		case document.Get(last, "operation") == "stop":
			handedOver = handedOver || slices.ContainsFunc(ops, isHandover)
		}
	}
	return handedOver && !slices.ContainsFunc(c.Failed, func(f *FailedOp) bool { return f.Rsc == conn && f.Task == "migrate_from" })
}

func isHandover(op *etree.Element) bool {
	return document.Get(op, "operation") == "migrate_to" && document.Get(op, "rc-code") == "0"
}
