// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withNodeIDsOf returns a version of c in which newly defined nodes have the IDs that they have in a newer CIB.
// This is needed if the user defines a node in c, and the node joins the cluster for the first time before the
// commit. The node then has one ID in c and another ID in the newer CIB.
//
// With the IDs aligned, a merge edits the node's entry in the newer CIB. Otherwise the merge would add a second
// entry, which the DC would delete together with the attributes that the user set.
func (c *Config) withNodeIDsOf(now *etree.Element) *Config {
	own := c
	for theirs := range document.Children(document.Section(now, "nodes"), "node") {
		id, name := document.ID(theirs), document.Get(theirs, "uname")
		declared := nodeNamed(c.root, name)
		if declared == nil || document.ID(declared) == id || nodeNamed(c.base, name) != nil {
			continue
		}
		if own == c {
			own = &Config{base: document.Clone(c.base), root: document.Clone(c.root), stated: c.stated}
		}
		declared = nodeNamed(own.root, name)
		document.Set(declared, "id", id)
		document.Set(declared, "uname", name)
		adoptAttributeIDs(declared, theirs)
		if nodes := document.Section(own.base, "nodes"); nodes != nil {
			document.Add(nodes, "node", "id", id, "uname", name)
		}
	}
	return own
}

// adoptAttributeIDs aligns the IDs in two entries for the same node. If both entries have an attribute of the same
// name, the nvpair and its set in the first entry get the IDs that they have in the second entry. A merge then
// compares the two values of the attribute instead of keeping both.
func adoptAttributeIDs(declared, theirs *etree.Element) {
	for _, set := range declared.ChildElements() {
		for nv := range document.Children(set, "nvpair") {
			if same := pairs(theirs, set.Tag, document.Get(nv, "name")); len(same) > 0 {
				document.Set(set, "id", document.ID(same[0].Parent()))
				document.Set(nv, "id", document.ID(same[0]))
			}
		}
	}
}

// nodeNamed returns the entry of the node with the given name in any capitalization, or nil.
func nodeNamed(root *etree.Element, name string) *etree.Element {
	for e := range document.Children(document.Section(root, "nodes"), "node") {
		if strings.EqualFold(document.Get(e, "uname"), name) {
			return e
		}
	}
	return nil
}
