// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withNodeIDsOf prepares c for a merge with a newer document. If both have added a node of the same name under different
// IDs, the result edits the newer document's entry instead of adding a second one. That happens if a node joins for the
// first time after it was declared in c. The DC would delete the second entry together with its attributes.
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

// adoptAttributeIDs changes the IDs of a declared node's attributes, and of their sets, to those in another entry of
// that node. A merge then compares the two values of an attribute instead of keeping both.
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
