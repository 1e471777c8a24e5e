// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file postpones two kinds of configuration change that affect the identity of a remote
// or guest node.
//
// The first kind assigns the name of a running remote or guest node to the guest of a
// different container. The history under that name still describes the old machine, and the
// state of the new container says nothing about the resources there. The name therefore keeps
// referring to the old machine until that machine runs no resources.
//
// The second kind renames the guest node of a container. A guest accepts only one connection
// at a time, so the new name takes effect once the connection with the old name has stopped.
//
// Pacemaker applies both kinds of change at once. For compatibility, this scheduler does the
// same for a CIB that comes from Pacemaker.

// isFormerMachineInUse reports whether another machine still uses the name that is configured for a container's
// guest node. The other machine can be a remote node or the guest of another container. If the result is true, the
// caller treats the other machine as a removed node. The cluster then either stops the resources on that machine
// or fences the machine.
func (c *Cluster) isFormerMachineInUse(name, container string) bool {
	if !c.IsRunByQuorate() {
		return false
	}
	connections := c.historiesOf(name)
	former, adopted := "", false
	for _, h := range connections {
		switch recorded := document.Get(h, "container"); {
		case recorded == "": // some histories of a guest's connection do not name the container
		case recorded == container:
			adopted = true
		case showsActive(h):
			return true
		default:
			former = recorded
		}
	}
	state := c.states[name]
	if recorded, isInUse := c.machineInUse(name); !adopted && isInUse && recorded != container {
		return true
	}
	if adopted || len(connections) == 0 {
		return false
	}
	if former != "" {
		// If the old container was deleted from the configuration, wait until that container has stopped, even if
		// no resources run inside it. Otherwise, the new connection might reach the old container.
		deleted := document.ByID(c.resourcesXML, "primitive", former) == nil
		return (deleted || mayHoldResources(state)) && slices.ContainsFunc(c.historiesOf(former), showsActive)
	}
	wasRemote := c.FindNode(name).IsRemote() && document.Get(state, AddressAttr) != ""
	return wasRemote && mayHoldResources(state)
}

// machineInUse reports whether resources might be running on the machine of a remote or guest node. If so, it also
// returns the container of that machine, which is "" for a remote node. The result is based on the node's own
// records, such as its node_state. The histories of the connection and the container are not enough, because they
// are erased when the cluster software restarts on their host.
func (c *Cluster) machineInUse(name string) (container string, isInUse bool) {
	state := c.states[name]
	switch container = document.Get(state, ContainerAttr); {
	case container != "":
		isKnown := document.ByID(c.resourcesXML, "primitive", container) != nil || len(c.historiesOf(container)) > 0
		return container, isKnown && c.mayHoldGuestResources(state, container)
	case !c.Options.FencingEnabled:
		// If fencing is disabled, nothing would ever update the node_state of a disconnected remote node.
		// Therefore count the machine as in use only while the node is connected.
		isConnected := slices.ContainsFunc(c.historiesOf(name), showsActive)
		return "", document.Get(state, KindAttr) == "remote" && isConnected
	case document.Get(state, KindAttr) == "remote":
		return "", mayHoldResources(state)
	}
	isUnknown := document.Get(state, "absent") == "" && intAttr(state, "node_fenced", 0) == 0
	return "", isUnknown && c.Options.StartupFencing && IsMarkedInUse(c.Root, name)
}

// keepFormerContainer postpones a change to the "container" meta-attribute of an explicitly configured connection
// resource. It restores the previous value for as long as resources might be running on the node's former machine.
func (c *Cluster) keepFormerContainer(r *Resource) {
	configured := r.Meta["container"]
	if configured == "" || r.Parent != nil || r.Meta["internal_rsc"] != "" || !isConnection(r.XML) || !c.IsRunByQuorate() {
		return
	}
	former, isInUse := c.machineInUse(r.ID)
	// Check the connection's history too, because the guest's node_state may be out of date. Release 70c3bf3
	// connected to the new container without updating that node_state.
	isAdopted := func(h *etree.Element) bool { return document.Get(h, "container") == configured && showsActive(h) }
	if !isInUse || former == configured || slices.ContainsFunc(c.historiesOf(r.ID), isAdopted) {
		return
	}
	c.warnf("%s becomes the guest node of %s only after the node's resources have stopped and the node has been "+
		"disconnected; to complete the change, stop and start resource %s",
		r.ID, configured, r.ID)
	c.Postponed = append(c.Postponed, configured)
	r.Meta["container"] = former
	switch {
	case former == "":
		delete(r.Meta, "container")
	case document.ByID(c.resourcesXML, "primitive", former) == nil && c.FindResource(former, MatchExact) == nil:
		// The former container was deleted from the configuration. Create it as a removed resource now, so that
		// the resources in the guest are stopped before the container is.
		c.createRemovedResource(c.historiesOf(former)[0], nil)
	}
}

// connectedGuests finds the guest nodes whose connection might be active. The result maps a container's ID to the
// names of such guest nodes in that container.
func (c *Cluster) connectedGuests() map[string][]string {
	guests := map[string][]string{}
	if !c.IsRunByQuorate() {
		return guests
	}
	for state := range document.Children(c.statusXML, "node_state") {
		if c.memberSince(state) <= 0 {
			continue
		}
		for h := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			if container := document.Get(h, "container"); container != "" && isConnection(h) && showsActive(h) {
				guests[container] = append(guests[container], document.ID(h))
			}
		}
	}
	return guests
}

// mayHoldResources reports whether resources might be running on a remote or guest node, judging by its
// node_state.
func mayHoldResources(state *etree.Element) bool { return mayHold(state, showsActive) }

// mayHoldGuestResources is like [mayHoldResources] for a guest node. If the guest's container has stopped, the method
// ignores the resources that failed to stop in the guest. Those resources went down with the container. The guest's
// history still shows them as active, since nothing updates that history after the guest is disconnected.
func (c *Cluster) mayHoldGuestResources(state *etree.Element, container string) bool {
	if histories := c.historiesOf(container); len(histories) > 0 && !slices.ContainsFunc(histories, showsActive) {
		return mayHold(state, showsActiveAfterStop)
	}
	return mayHoldResources(state)
}

func mayHold(state *etree.Element, isActive func(history *etree.Element) bool) bool {
	for h := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
		if isActive(h) {
			return true
		}
	}
	return document.Get(state, "absent") == "false" &&
		(document.Get(state, "in_ccm") == "true" || document.Get(state, UnprobedAttr) != "")
}

// formerRuntime detects a change of a bundle's container runtime. It returns the old runtime if
// containers of that runtime may still be active, and "" otherwise.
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

// historiesOf returns a resource's lrm_resource elements from all nodes. If fencing is disabled, it
// skips lost nodes, because their stale histories are never erased.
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
	return slices.ContainsFunc(ops[max(stop, 0):], mayHaveRun)
}

// showsActiveAfterStop is like [showsActive], but treats a stop as successful even if the
// agent reported an error.
func showsActiveAfterStop(history *etree.Element) bool {
	ops, _, stop := SortedHistory(history)
	return slices.ContainsFunc(ops[stop+1:], mayHaveRun)
}
