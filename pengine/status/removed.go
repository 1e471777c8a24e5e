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
		if b.Variant != BundleVariant || b.Is(Managed) || !isReplicaPartID(b.ID, r.ID) || !c.IsRunByQuorate() {
			continue
		}
		r.Clear(Managed)
		if b.Is(InMaintenance) {
			r.Set(InMaintenance)
		}
	}
}

// isReplicaPartID reports whether id has the form that a bundle gives to a replica's container, connection or address.
func isReplicaPartID(bundle, id string) bool {
	rest, ok := strings.CutPrefix(id, bundle+"-")
	if !ok {
		return false
	}
	kind, suffix, hasKind := strings.Cut(rest, "-")
	switch {
	case kind == "ip":
		return suffix != "" && strings.Trim(suffix, "0123456789abcdefABCDEF.") == "" // Dots replace the colons of IPv6.
	case hasKind && slices.Contains(containerRuntimes, kind):
		rest = suffix
	}
	_, err := strconv.ParseUint(rest, 10, 32)
	return err == nil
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
