// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A change of the configuration can give the name of a running node to another container. The state of
// that container says nothing about the resources in the node's history. The node therefore remains the
// former machine until that machine is empty, and only then does the change take effect.
//
// Pacemaker applies the change at once. For compatibility, so does the scheduler for a CIB that comes
// from Pacemaker.

// isFormerMachineInUse reports whether the name of a container's guest node still belongs to another
// guest or to a remote node. The caller treats that node as removed, so that it is emptied or fenced.
func (c *Cluster) isFormerMachineInUse(name, container string) bool {
	if !c.IsRunByQuorate() {
		return false
	}
	connections := c.historiesOf(name)
	former, adopted := "", false
	for _, h := range connections {
		switch recorded := document.Get(h, "container"); {
		case recorded == "": // not every record of a guest's connection names its container
		case recorded == container:
			adopted = true
		case showsActive(h):
			return true
		default:
			former = recorded
		}
	}
	if adopted || len(connections) == 0 {
		return false
	}
	state := document.ChildWith(c.statusXML, "node_state", "uname", name)
	if former != "" {
		// A deleted container is about to stop. Until then, a new connection might reach it.
		deleted := document.ByID(c.resourcesXML, "primitive", former) == nil
		return (deleted || mayHoldResources(state)) && slices.ContainsFunc(c.historiesOf(former), showsActive)
	}
	wasRemote := c.FindNode(name).IsRemote() && document.Get(state, AddressAttr) != ""
	return wasRemote && mayHoldResources(state)
}

// mayHoldResources reports whether the node_state of a remote or guest node leaves open that resources run there.
func mayHoldResources(state *etree.Element) bool {
	for h := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
		if showsActive(h) {
			return true
		}
	}
	return document.Get(state, "absent") == "false" &&
		(document.Get(state, "in_ccm") == "true" || document.Get(state, UnprobedAttr) != "")
}

// formerRuntime returns the container runtime that a bundle no longer names but whose containers may
// still be active, or "" if there is none.
func (s *bundleSpec) formerRuntime() string {
	c := s.c
	if !c.IsRunByQuorate() {
		return ""
	}
	for _, agent := range containerRuntimes {
		for i := 0; i < s.replicas && agent != s.r.Bundle.Agent; i++ {
			id := s.r.ID + "-" + agent + "-" + strconv.Itoa(i)
			if slices.ContainsFunc(c.historiesOf(id), showsActive) && document.ByID(c.resourcesXML, "primitive", id) == nil {
				return agent
			}
		}
	}
	return ""
}

// disable stops a resource and all its descendants, whatever their target roles are.
func (r *Resource) disable() {
	r.Meta["target-role"], r.NextRole = RoleStopped.String(), RoleStopped
	for _, k := range r.Children {
		k.disable()
	}
}

// historiesOf returns the lrm_resource elements of a resource. Without fencing, nothing erases the history
// of a lost node, so such a history is left out.
func (c *Cluster) historiesOf(id string) []*etree.Element {
	var list []*etree.Element
	for state := range document.Children(c.statusXML, "node_state") {
		h := c.History(document.Get(state, "uname"), id)
		if h != nil && (c.Options.FencingEnabled || c.memberSince(state) > 0) {
			list = append(list, h)
		}
	}
	return list
}

// showsActive reports whether a resource may be active according to one of its lrm_resource elements.
func showsActive(history *etree.Element) bool {
	ops, _, stop := SortedHistory(history)
	return slices.ContainsFunc(ops[stop+1:], mayHaveRun)
}
