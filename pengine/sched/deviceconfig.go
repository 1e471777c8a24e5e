// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// forFenceDevices returns a CIB without the resources and constraints that cannot affect a fence device. Every
// controller asks for the devices several times during a fencing, and unpacking thousands of other resources each time
// would delay the recovery by seconds. The result shares its elements with the argument.
func forFenceDevices(root *etree.Element) *etree.Element {
	config := document.Child(root, "configuration")
	resources, constraints := document.Child(config, "resources"), document.Child(config, "constraints")
	if resources == nil {
		return root
	}
	referenced := referencedIDs(config)
	omitted := map[string]bool{}
	fewer := withChildren(resources, func(top *etree.Element) bool {
		if affectsDevices(resources, top, referenced) {
			return true
		}
		for e := range document.All(top, "") {
			if e == top || e.Tag == "primitive" || e.Tag == "group" {
				omitted[document.ID(e)] = true
			}
		}
		return false
	})
	reduced := withChild(config, resources, fewer)
	if constraints != nil {
		reduced = withChild(reduced, constraints, withChildren(constraints, func(e *etree.Element) bool {
			return containsAny(e, referenced) || e.Tag == "rsc_location" && !isOnlyAbout(e, omitted)
		}))
	}
	return withChild(root, config, reduced)
}

// referencedIDs returns the IDs whose absence could change how the rest of a configuration is read. A set or a tag, for
// example, is ignored if one of its members is missing.
func referencedIDs(config *etree.Element) map[string]bool {
	ids := map[string]bool{}
	for e := range document.All(config, "") {
		ids[document.Get(e, "id-ref")] = true
		switch {
		case e.Tag == "obj_ref":
			ids[status.StripInstance(document.ID(e))] = true
		case e.Tag == "rsc_location":
			for ref := range document.All(e, "resource_ref") {
				ids[status.StripInstance(document.ID(ref))] = true
			}
		case e.Tag == "nvpair" && document.Get(e, "name") == "remote-node":
			ids[document.Get(e, "value")] = true // A guest node is ignored if a resource has its name.
		}
	}
	// A location constraint can use a set of another constraint.
	for set := range document.All(document.Child(config, "constraints"), "resource_set") {
		if ids[document.ID(set)] && document.ID(set) != "" {
			for ref := range document.Children(set, "resource_ref") {
				ids[status.StripInstance(document.ID(ref))] = true
			}
		}
	}
	delete(ids, "")
	return ids
}

// affectsDevices reports whether a child of the resources section may contain a fence device, may define a node, or is
// referenced from elsewhere.
func affectsDevices(resources, top *etree.Element, referenced map[string]bool) bool {
	if top.Tag == "template" || top.Tag == "bundle" {
		return true
	}
	for e := range document.All(top, "") {
		_, isReference := document.Lookup(e, "id-ref")
		if isReference || referenced[status.StripInstance(document.ID(e))] || referenced[document.ID(e)] ||
			e.Tag == "nvpair" && document.Get(e, "name") == "remote-node" {
			return true
		}
		if e.Tag != "primitive" {
			continue
		}
		if referenced[document.Get(e, "template")] || isDeviceOrConnection(e) || isDeviceOrConnection(document.AgentOf(resources, e)) {
			return true
		}
	}
	return false
}

func isDeviceOrConnection(agent *etree.Element) bool {
	return strings.EqualFold(document.Get(agent, "class"), "stonith") || strings.EqualFold(document.Get(agent, "type"), "remote")
}

// isOnlyAbout reports whether a location constraint names one of the given resources, and no others.
func isOnlyAbout(location *etree.Element, ids map[string]bool) bool {
	return ids[document.Get(location, "rsc")] && document.Get(location, "rsc-pattern") == "" && document.Child(location, "resource_set") == nil
}

// containsAny reports whether an element or one of its descendants has one of the given IDs.
func containsAny(e *etree.Element, ids map[string]bool) bool {
	for k := range document.All(e, "") {
		if k.Tag != "resource_ref" && ids[document.ID(k)] {
			return true
		}
	}
	return false
}

// withChildren returns a shallow copy of e that has only the child elements for which keep returns true.
func withChildren(e *etree.Element, keep func(*etree.Element) bool) *etree.Element {
	reduced := &etree.Element{Space: e.Space, Tag: e.Tag, Attr: e.Attr}
	for child := range document.Children(e, "") {
		if keep(child) {
			reduced.Child = append(reduced.Child, child)
		}
	}
	return reduced
}

// withChild returns a shallow copy of e in which one child is replaced.
func withChild(e, old, replacement *etree.Element) *etree.Element {
	children := slices.Clone(e.Child)
	children[slices.Index(children, etree.Token(old))] = replacement
	return &etree.Element{Space: e.Space, Tag: e.Tag, Attr: e.Attr, Child: children}
}
