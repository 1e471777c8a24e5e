// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withNodeIDsOf returns a version of c in which the newly defined nodes use the node IDs from a newer CIB. The IDs can
// differ in one situation: the user defines a node in c, and before the commit that node joins the cluster for the
// first time. The cluster then creates its own entry for the node, with its own ID.
//
// A merge matches nodes by ID, so with different IDs it would add a second entry for the node instead of updating the
// cluster's entry. The DC would delete the second entry, and the attributes that the user set would be lost.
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

// adoptAttributeIDs takes two entries for one node: the cluster's and the user's. It copies nvpair IDs from the
// cluster's entry to the user's entry. It handles each attribute that occurs in both entries, and copies the IDs of the
// nvpair and of the enclosing attribute set. A merge then treats the two nvpairs as one attribute and compares their
// values, instead of keeping both nvpairs.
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

// nodeNamed returns the <node> element with the given name, or nil if there is none. The name is compared
// case-insensitively.
func nodeNamed(root *etree.Element, name string) *etree.Element {
	for e := range document.Children(document.Section(root, "nodes"), "node") {
		if strings.EqualFold(document.Get(e, "uname"), name) {
			return e
		}
	}
	return nil
}
