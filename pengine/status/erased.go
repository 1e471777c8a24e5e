// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
)

// This file handles active resources that have lost their history. A refresh or a restart of the executor erases the
// history. Such a resource is normally probed again. A resource that has been removed from the configuration cannot be
// probed, so it is assumed to be active and is stopped.

// unpackActiveList reads a node's list of active resources. It must be called before any
// history is unpacked. Unpacking a history creates Resource objects for resources that are no
// longer configured, and this function would mistake those for configured resources.
func (c *Cluster) unpackActiveList(n *Node, state *etree.Element) {
	for _, e := range activelist.Parse(document.Get(document.Child(state, "lrm"), activelist.Attr)) {
		switch {
		case c.hasResult(n, e.ID):
		case c.isProbedOn(e.ID, n):
			n.Unprobed = append(n.Unprobed, e.ID)
			if e.Role == activelist.Promoted {
				n.UnprobedPromoted = append(n.UnprobedPromoted, e.ID)
			}
		case e.Type != "": // a resource cannot be stopped if its agent is unknown
			n.removedUnprobed = append(n.removedUnprobed, e)
		}
	}
}

// unpackActiveListOfRemovedGuest reads the list of active resources for a guest node that is no longer configured.
// It records the listed resources that cannot be probed on that node.
//
// For all other nodes, the list is read before any history is unpacked. That is too early for a removed guest node,
// which is created only when the history of its connection is unpacked.
func (c *Cluster) unpackActiveListOfRemovedGuest(n *Node, state *etree.Element) {
	if !n.IsGuest() || !n.Connection.Is(Removed) || len(n.removedUnprobed) > 0 || !c.WasInUse(n) {
		return
	}
	for _, e := range activelist.Parse(document.Get(document.Child(state, "lrm"), activelist.Attr)) {
		if !c.hasResult(n, e.ID) && !c.isProbedOn(e.ID, n) && e.Type != "" {
			n.removedUnprobed = append(n.removedUnprobed, e)
		}
	}
}

// hasResult reports whether a node's history has at least one entry for a resource, and none
// of these entries is pending. Notifications are ignored.
func (c *Cluster) hasResult(n *Node, id string) bool {
	ops := withoutNotifications(c.History(n.Name, id))
	return len(ops) > 0 && !slices.ContainsFunc(ops, isPendingEntry)
}

// withoutNotifications returns all history entries of an lrm_resource element except the entries of notify
// operations. A notify operation can finish after the history has been erased, and its result says nothing about
// the resource's state.
func withoutNotifications(history *etree.Element) []*etree.Element {
	return slices.DeleteFunc(historyEntries(history), func(op *etree.Element) bool { return document.Get(op, "operation") == "notify" })
}

func isPendingEntry(op *etree.Element) bool {
	return ExecStatus(intAttr(op, "op-status", 0)) == ExecPending
}

// IsConfigured reports whether a resource ID from a node's history refers to a configured primitive that can be
// probed on that node. Pass true for the argument "remote" if the node is a remote or guest node.
//
// It is not enough that the ID appears in the configuration. For example, the result is false if the ID belongs to
// a group, or to an instance of a globally unique clone that exceeds clone-max.
func (c *Cluster) IsConfigured(historyID string, remote bool) bool {
	r := c.FindResource(historyID, MatchExact)
	if r == nil {
		if r = c.FindResource(StripInstance(historyID)+":0", MatchExact); r == nil || r.Is(Unique) {
			return false
		}
	}
	runsInContainer := r.InBundle() && r.Top(false).Variant == Clone
	return r.Variant == Primitive && (remote || !runsInContainer)
}

// isProbedOn is like [Cluster.IsConfigured], but takes into account that a bundle's primitive is probed only in
// that bundle's containers.
func (c *Cluster) isProbedOn(historyID string, n *Node) bool {
	r := c.FindResource(StripInstance(historyID)+":0", MatchExact)
	return c.IsConfigured(historyID, r != nil && r.InBundle() && r.Top(true).Bundle.HasNode(n))
}

// withAssumedHistories makes the scheduler stop the resources in n.removedUnprobed. The node
// has reported these resources as active, but they cannot be probed, because they are no
// longer configured. The function therefore adds a simulated start to the history of each one.
// It skips a resource whose real history already shows whether it is running, and it adds
// nothing if the node is known to be down.
//
// The state argument is the node's node_state element. It is never modified; the function
// returns a copy with the additions.
func (c *Cluster) withAssumedHistories(n *Node, state *etree.Element) *etree.Element {
	if len(n.removedUnprobed) == 0 || !n.Online && !n.Unclean || document.At(state, "lrm", "lrm_resources") == nil {
		return state
	}
	showsState := func(op *etree.Element) bool {
		return !isPendingEntry(op) || !slices.Contains([]string{"monitor", "stop"}, document.Get(op, "operation"))
	}
	state = document.Clone(state)
	list := document.At(state, "lrm", "lrm_resources")
	for _, e := range n.removedUnprobed {
		recorded, assumed := document.ChildWith(list, "lrm_resource", "id", e.ID), assumedHistory(e, n)
		if assumed == nil || slices.ContainsFunc(withoutNotifications(recorded), showsState) {
			continue
		}
		if recorded != nil {
			list.RemoveChild(recorded)
		}
		list.AddChild(assumed)
	}
	return state
}

// assumedHistory builds an lrm_resource element that shows a resource as started or promoted.
// If the resource is the connection to a remote node, the result is nil, because the state of
// a remote node is tracked separately.
//
// If the resource is the connection to a guest node, the function also adds a failed monitor, which causes the guest to
// be fenced. The guest's connection must have failed, because its history is missing. A refresh never erases the
// history of a working connection.
func assumedHistory(e activelist.Entry, n *Node) *etree.Element {
	history := document.New("lrm_resource", "id", e.ID, "class", e.Class, "type", e.Type)
	if e.Provider != "" {
		document.Set(history, "provider", e.Provider)
	}
	add := func(id, task, interval, call, rc string) {
		document.Add(history, "lrm_rsc_op", "id", e.ID+id, "operation", task, "operation_key", e.ID+"_"+task+"_"+interval,
			"interval", interval, "call-id", call, "rc-code", rc, "op-status", "0", "on_node", n.Name,
			"transition-key", "0:0:0:00000000-0000-0000-0000-000000000000")
	}
	task := "start"
	if e.Role == activelist.Promoted {
		task = "promote"
	}
	add("_last_0", task, "0", "1", "0")
	if !isConnection(history) {
		return history
	}
	if e.Container == "" {
		return nil
	}
	document.Set(history, "container", e.Container)
	add("_last_failure_0", "monitor", "30000", "2", "1")
	return history
}
