// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file creates the resources that have a history but are no longer configured.

// createRemovedResource creates a resource that has a history but is no longer configured.
func (c *Cluster) createRemovedResource(e *etree.Element, n *Node) *Resource {
	x := etree.NewElement("primitive")
	for _, a := range e.Attr {
		document.Set(x, a.Key, a.Value)
	}
	id := document.ID(e)
	r, err := c.unpackResource(x, nil, "")
	if err != nil {
		return nil
	}
	if isConnection(x) {
		node := c.FindNode(id)
		if node == nil {
			node = c.createNode(id, id, "remote", 0)
		}
		c.linkConnection(r)
		node.Shutdown = true
	}
	if _, has := document.Lookup(e, "container"); has {
		r.Set(RemovedLaunched)
	}
	r.Set(Removed)
	if c.IsRunByQuorate() {
		// Ignore the "requires" value in rsc_defaults. The resource's deleted definition may have had a stricter value.
		c.unpackRequires(r, "", false)
	}
	c.inheritFromFormerBundle(r)
	c.addTopLevel(r)
	if !c.Options.StopRemovedResources {
		r.Clear(Managed)
	} else {
		r.Ban(nil, -Infinity, "removed from the configuration")
	}
	return r
}

// inheritFromFormerBundle handles a resource that belonged to a removed bundle replica. The resource is the replica's
// container, connection or IP address. It adds a container to [Bundle.RemovedContainers]. It also marks the resource as
// unmanaged while the bundle is unmanaged or in maintenance. Otherwise, the cluster would stop the container and so
// kill the unmanaged clone instance inside it.
func (c *Cluster) inheritFromFormerBundle(r *Resource) {
	for _, b := range c.Resources {
		if b.Variant != BundleVariant || !isReplicaPart(b.ID, r.ID, document.Get(r.XML, "type")) || !c.IsRunByQuorate() {
			continue
		}
		if slices.Contains(containerRuntimes, document.Get(r.XML, "type")) {
			b.Bundle.RemovedContainers = append(b.Bundle.RemovedContainers, r)
		}
		if b.Is(Managed) {
			continue
		}
		r.Clear(Managed)
		if b.Is(InMaintenance) {
			r.Set(InMaintenance)
		}
	}
}

// isReplicaPart reports whether a resource looks like the container, connection or address of a bundle replica. It
// judges by the resource's ID and agent.
func isReplicaPart(bundle, id, agent string) bool {
	prefix, characters := bundle+"-", "0123456789"
	switch {
	case agent == "IPaddr2":
		prefix, characters = prefix+"ip-", characters+"abcdefABCDEF." // Dots replace the colons of an IPv6 address.
	case slices.Contains(containerRuntimes, agent):
		prefix += agent + "-"
	case agent != "remote":
		return false
	}
	rest, ok := strings.CutPrefix(id, prefix)
	return ok && rest != "" && strings.Trim(rest, characters) == "" && (agent != "IPaddr2" || strings.Contains(rest, "."))
}

// removedUniqueInstance recreates a surplus instance of a globally unique clone. An instance becomes surplus when an
// administrator lowers clone-max. The argument id is the ID from the history, such as "db:3", and "zero" is the
// corresponding primitive of the first instance, such as "db:0".
//
// The instance is added to its clone, so the clone's order constraints apply when it stops.
// Pacemaker instead treats it as a separate resource without constraints.
//
// The result is nil if the ID has no instance number, or if stop-removed-resources is false.
func (c *Cluster) removedUniqueInstance(zero *Resource, id string) *Resource {
	clone := zero.Top(false)
	number, err := strconv.Atoi(strings.TrimPrefix(id, StripInstance(id)+":"))
	isSurplus := err == nil && clone.Variant == Clone && number >= clone.CloneMax && id == StripInstance(id)+":"+strconv.Itoa(number)
	if !isSurplus || zero.Variant != Primitive || !c.Options.StopRemovedResources || !c.IsRunByQuorate() {
		return nil
	}
	if k := c.addNumberedInstance(clone, number); k != nil {
		return k.Find(id, MatchExact)
	}
	return nil
}
