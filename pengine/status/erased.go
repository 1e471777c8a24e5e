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

// This file handles active resources whose history was erased by a refresh or by a restart of the
// executor. Such a resource is normally probed again. A resource that has been removed from the
// configuration cannot be probed, so it is assumed to be active and is stopped.

// unpackActiveList reads a node's list of active resources. Call it before any history is unpacked,
// because the histories add removed resources to the cluster.
func (c *Cluster) unpackActiveList(n *Node, state *etree.Element) {
	for _, e := range activelist.Parse(document.Get(document.Child(state, "lrm"), activelist.Attr)) {
		switch {
		case c.hasResult(n, e.ID):
		case c.isProbedOn(e.ID, n):
			n.Unprobed = append(n.Unprobed, e.ID)
		case e.Type != "": // a resource cannot be stopped if its agent is unknown
			n.removedUnprobed = append(n.removedUnprobed, e)
		}
	}
}

// unpackArrivals marks resources as unprobed on node n if they might have migrated to n after n was fenced from
// its storage; see [activelist.ArrivalsAttr]. The marked resources are probed before the node is unfenced. The
// node must be online.
func (c *Cluster) unpackArrivals(n *Node, state *etree.Element) {
	for id := range strings.FieldsSeq(document.Get(state, activelist.ArrivalsAttr)) {
		if !c.hasResult(n, id) && c.isProbedOn(id, n) && !slices.Contains(n.Unprobed, id) {
			n.Unprobed = append(n.Unprobed, id)
		}
	}
}

// unpackActiveListOfRemovedGuest reads the list of active resources of a guest node that was removed from the
// configuration, and records the resources that cannot be probed there. This is a separate step because such a
// node is created from its connection's history, which happens after the lists of the other nodes have been read.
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

// hasResult reports whether a resource has a history on a node, and none of its operations there is pending.
func (c *Cluster) hasResult(n *Node, id string) bool {
	ops := withoutNotifications(c.History(n.Name, id))
	return len(ops) > 0 && !slices.ContainsFunc(ops, isPendingEntry)
}

// withoutNotifications returns the entries of an lrm_resource element, except for those of notifications. A
// notification may end after the history was erased, and its result says nothing about the resource's state.
func withoutNotifications(history *etree.Element) []*etree.Element {
	return slices.DeleteFunc(historyEntries(history), func(op *etree.Element) bool { return document.Get(op, "operation") == "notify" })
}

func isPendingEntry(op *etree.Element) bool {
	return ExecStatus(intAttr(op, "op-status", 0)) == ExecPending
}

// IsConfigured reports whether an ID from a node's history names a configured primitive that can be probed on that
// node. The argument remote is true for a remote or guest node. The result can be false even if the configuration
// contains the ID. For example, the ID may now belong to a group, or to a globally unique clone instance beyond
// clone-max.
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

// withAssumedHistories adds a simulated start to the history of each resource in n.removedUnprobed, so that the
// scheduler stops the resource. The node reports these resources as active, but they cannot be probed, because
// they have been removed from the configuration. A resource whose history already shows its state is skipped.
//
// The state argument is the node's node_state element. It is never modified; the additions are made in a copy.
// Nothing is added if the node is known to be down.
func (c *Cluster) withAssumedHistories(n *Node, state *etree.Element) *etree.Element {
	if len(n.removedUnprobed) == 0 || !n.Online && !n.Unclean || document.At(state, "lrm", "lrm_resources") == nil {
		return state
	}
	showsState := func(op *etree.Element) bool {
		return !isPendingEntry(op) || !isProbeEntry(op) && document.Get(op, "operation") != "stop"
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

// assumedHistory builds an lrm_resource element that shows a resource as started or promoted. It returns nil for
// the connection to a remote node, because that node's state is tracked separately.
//
// If the resource is the connection to a guest node, the history also gets a failed monitor, so that the guest is
// fenced. The connection is presumed to be broken, because a refresh does not erase the history of a working
// connection.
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
