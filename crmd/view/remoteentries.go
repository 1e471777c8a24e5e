// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/status"
)

// NodeEntry returns a node's entry in the nodes section, or nil.
func (c *Cluster) NodeEntry(uuid string) *etree.Element {
	return document.ChildWith(document.Section(c.Root, "nodes"), "node", "id", uuid)
}

// DefinesRemote reports whether the configuration has a top-level connection resource for the named remote node.
func (c *Cluster) DefinesRemote(name string) bool {
	resources := document.Section(c.Root, "resources")
	return isConnection(resources, document.ChildWith(resources, "primitive", "id", name))
}

// DefinedRemotes returns the names for which [Cluster.DefinesRemote] is true.
func (c *Cluster) DefinedRemotes() []string {
	var names []string
	resources := document.Section(c.Root, "resources")
	for p := range document.Children(resources, "primitive") {
		if isConnection(resources, p) {
			names = append(names, document.ID(p))
		}
	}
	return names
}

// InUseUpdate returns a CIB request that sets [status.InUseAttr] for a remote node. The request creates the node's
// entry in the nodes section if necessary. If the argument description is not empty, the request also stores it in
// the entry.
func (c *Cluster) InUseUpdate(name, address, description string) cib.Request {
	place := attrs.Place{Scope: attrs.ScopeNodes, NodeID: name, NodeName: name, Name: status.InUseAttr}
	section, entry := place.Update(c.Root, status.InUseValue(address))
	document.Set(entry, "type", "remote")
	if description != "" {
		document.Set(entry, "description", description)
	}
	nodes := document.New(section)
	nodes.AddChild(entry)
	return cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: document.Compact(nodes)}
}

// IsRemoteIdle reports whether the status section shows that nothing runs on a remote node. The result is false if the
// section says nothing about the node's resources.
func (c *Cluster) IsRemoteIdle(name string) bool {
	state := c.NodeState(name)
	if document.Get(state, "absent") == "true" {
		return !c.Runs(name)
	}
	return document.Child(state, "lrm") != nil && !c.Runs(name) && len(c.UnprobedOnRemote(name)) == 0
}

// UnprobedOnRemote returns the resources that may be active on a remote node although they have no history there.
func (c *Cluster) UnprobedOnRemote(name string) []string {
	state := c.NodeState(name)
	lrm := document.Child(state, "lrm")
	listed := strings.Fields(document.Get(state, status.UnprobedAttr))
	for _, e := range activelist.Parse(document.Get(lrm, activelist.Attr)) {
		listed = append(listed, e.ID)
	}
	return slices.DeleteFunc(listed, func(rsc string) bool {
		last := history.Last(c.HistoryOf(name, rsc)) // A canceled probe leaves a history without records.
		return last != nil && !history.IsPending(last)
	})
}

// IsReplacedByRemote reports whether a cluster node has been removed and its name now belongs
// to a remote or guest node. All records of such a cluster node must be discarded, because
// fencing and the scheduler identify nodes by name. The result is false while the cluster node
// is online, has an entry in the nodes section, or still needs fencing.
func (c *Cluster) IsReplacedByRemote(uuid, name string) bool {
	if n := c.Peers.ByUUID(uuid); n != nil && n.Online() || c.NodeEntry(uuid) != nil {
		return false
	}
	if c.Options.Bool("stonith-enabled") && c.MayRunAsMember(uuid) {
		return false
	}
	resources := document.Section(c.Root, "resources")
	for p := range document.All(resources, "primitive") {
		if strings.EqualFold(document.ID(p), name) && isConnection(resources, p) {
			return true
		}
	}
	for pair := range document.All(resources, "nvpair") {
		if document.Get(pair, "name") == "remote-node" && strings.EqualFold(document.Get(pair, "value"), name) {
			return true
		}
	}
	return false
}
