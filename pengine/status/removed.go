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
		c.unpackRequires(r, "", false) // The resource may have overridden a weaker value in rsc_defaults.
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

// inheritFromFormerBundle makes the container, connection or address of a removed replica unmanaged while its bundle is
// unmanaged or in maintenance. The instance in the container still belongs to the bundle, and would otherwise be killed.
func (c *Cluster) inheritFromFormerBundle(r *Resource) {
	for _, b := range c.Resources {
		if b.Variant != BundleVariant || b.Is(Managed) || !isReplicaPart(b.ID, r.ID, document.Get(r.XML, "type")) || !c.IsRunByQuorate() {
			continue
		}
		r.Clear(Managed)
		if b.Is(InMaintenance) {
			r.Set(InMaintenance)
		}
	}
}

// isReplicaPart reports whether a resource has the ID and the agent that a bundle gives to a replica's container, connection
// or address.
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

// removedUniqueInstance adds the instance with the given ID to a globally unique clone whose clone-max has been lowered.
// The argument zero is the same primitive in the clone's first instance. As a part of its clone, the removed instance
// obeys the clone's orders while it stops. Pacemaker treats it as a separate resource, which has no orders.
//
// The result is nil if the ID has no instance number, or if removed resources are left running.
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
