// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// Name assigns an ID to each descendant of e that has no ID. The argument old is the previous version of e, or
// nil. Name reuses the IDs of the previous version where possible. Otherwise it derives a new ID from the parent's
// ID, as in web-meta_attributes. It calls the function isTaken to avoid duplicates, and passes each assigned ID to
// the function reserve.
//
// Name never takes an ID from the previous version and gives it to an unrelated element. Merges and rollbacks
// match elements by ID, so they would confuse the two elements.
func Name(e, old *etree.Element, isTaken func(string) bool, reserve func(string)) {
	n := namer{isTaken: isTaken, reserve: reserve, former: map[string]bool{}}
	n.noteFormerIDs(old)
	owner := document.ID(e)
	switch {
	case e.Tag == "node":
		owner = document.Get(e, "uname")
	case e.Tag == "fencing-topology":
		owner = "fencing"
	case isNumber(owner):
		owner = "num-" + owner
	}
	n.assignChildIDs(e, old, owner)
}

type namer struct {
	isTaken func(string) bool
	reserve func(string)
	former  map[string]bool // the IDs in the previous version
}

func (n *namer) noteFormerIDs(old *etree.Element) {
	for c := range document.Children(old, "") {
		n.former[document.ID(c)] = true
		n.noteFormerIDs(c)
	}
}

// assignChildIDs assigns IDs to the descendants of an element. The argument owner is the prefix for new IDs.
func (n *namer) assignChildIDs(e, old *etree.Element, owner string) {
	before := pairChildren(e, old)
	for _, c := range e.ChildElements() {
		was := before[c]
		below := owner
		if base, needs := idBase(c, owner); needs && document.ID(c) == "" && document.Get(c, "id-ref") == "" {
			n.name(c, was, base)
		}
		if id := document.ID(c); id != "" {
			below = id
		}
		if c.Tag == Member || IsResource(c) {
			continue
		}
		n.assignChildIDs(c, was, below)
	}
}

func (n *namer) name(e, was *etree.Element, base string) {
	id := ""
	if was != nil {
		id = document.ID(was)
	}
	if id == "" || n.isTaken(id) {
		if !schema.NCName(base) { // for example, the attribute is #health-disk, or the node's name begins with a digit
			base = attrs.SanitizeID(base)
		}
		id = base
		for i := 0; n.isTaken(id) || n.former[id]; i++ {
			id = base + "-" + itoa(i)
		}
	}
	document.Set(e, "id", id)
	n.reserve(id)
}

// idBase proposes an ID for an element, such as web-monitor-10s. The caller makes the ID unique.
// The second result is false if the element needs no ID.
func idBase(e *etree.Element, owner string) (base string, needs bool) {
	switch e.Tag {
	case "instance_attributes", "meta_attributes", "utilization", "rule", "duration", "date_spec",
		"port-mapping", "storage-mapping", "read", "write", "deny":
		return owner + "-" + e.Tag, true
	case "expression", "date_expression", "rsc_expression", "op_expression":
		return owner + "-expression", true
	case "nvpair":
		return owner + "-" + document.Get(e, "name"), true
	case "op":
		return owner + "-" + document.Get(e, "name") + "-" + document.Get(e, "interval"), true
	case "resource_set", "acl_permission", "attribute", "fencing-level":
		return owner, true // propose the parent's own ID, which the caller makes unique by adding a number
	}
	return "", false
}

// pairChildren maps each child of an edited element to the corresponding child in the element's previous version.
// The previous version may be nil. Unchanged children are paired first, so that they keep their IDs when the user
// inserts or deletes a sibling.
func pairChildren(e, old *etree.Element) map[*etree.Element]*etree.Element {
	pairs, isPaired := map[*etree.Element]*etree.Element{}, map[*etree.Element]bool{}
	if old == nil {
		return pairs
	}
	for _, keyOf := range []func(*etree.Element) string{contentKey, partKey} {
		unpaired := map[string][]*etree.Element{}
		for was := range document.Children(old, "") {
			if key := keyOf(was); !isPaired[was] {
				unpaired[key] = append(unpaired[key], was)
			}
		}
		for c := range document.Children(e, "") {
			if key := keyOf(c); pairs[c] == nil && len(unpaired[key]) > 0 {
				pairs[c], unpaired[key] = unpaired[key][0], unpaired[key][1:]
				isPaired[pairs[c]] = true
			}
		}
	}
	return pairs
}

// contentKey returns a key for comparing elements by content. The key covers the element and its descendants, but
// omits the IDs that [Name] would assign.
func contentKey(e *etree.Element) string {
	_, isNamed := idBase(e, "")
	var parts []string
	for _, a := range e.Attr {
		if a.Key != "id" || !isNamed {
			parts = append(parts, a.Key+"="+a.Value)
		}
	}
	slices.Sort(parts)
	for c := range document.Children(e, "") {
		parts = append(parts, contentKey(c))
	}
	return e.Tag + "(" + strings.Join(parts, "\x00") + ")"
}

// partKey returns a key that identifies an element among its siblings without using the element's ID. The key consists
// of the tag and identifying attributes, such as name and interval. The key does not depend on the element's other
// attributes or on its children.
func partKey(e *etree.Element) string {
	key := []string{e.Tag}
	for _, name := range []string{
		"name", "interval", "id-ref", "index", "target", "target-pattern", "target-attribute", "target-value",
	} {
		key = append(key, document.Get(e, name))
	}
	return strings.Join(key, "\x00")
}
