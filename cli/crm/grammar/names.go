// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// Name assigns IDs to the descendants of e that lack one. If old is not nil, it is the previous
// version of e, and its IDs are reused. New IDs are derived from the parent's ID, as in
// web-meta_attributes. Name calls isTaken to avoid duplicates, and calls reserve with each ID that
// it assigns.
func Name(e, old *etree.Element, isTaken func(string) bool, reserve func(string)) {
	n := namer{isTaken: isTaken, reserve: reserve}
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
}

// assignChildIDs assigns IDs to the descendants of an element, using owner as the prefix.
func (n *namer) assignChildIDs(e, old *etree.Element, owner string) {
	before := previousChildren{}
	if old != nil {
		before = indexChildren(old)
	}
	for _, c := range e.ChildElements() {
		was := before.take(c)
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
		for i := 0; n.isTaken(id); i++ {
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

// A previousChildren is a map of an element's children from before an edit. It lets the new children
// reuse the old IDs. The partKey function computes the keys.
type previousChildren map[string][]*etree.Element

func indexChildren(e *etree.Element) previousChildren {
	out := previousChildren{}
	for _, c := range e.ChildElements() {
		out[partKey(c)] = append(out[partKey(c)], c)
	}
	return out
}

// take finds the old child that corresponds to the new child e, removes it from the map and returns
// it. It returns nil if e has no counterpart.
func (o previousChildren) take(e *etree.Element) *etree.Element {
	key := partKey(e)
	if len(o[key]) == 0 {
		return nil
	}
	was := o[key][0]
	o[key] = o[key][1:]
	return was
}

func partKey(e *etree.Element) string {
	key := []string{e.Tag}
	for _, name := range []string{"name", "interval", "target", "index", "id-ref"} {
		key = append(key, document.Get(e, name))
	}
	return strings.Join(key, "\x00")
}
