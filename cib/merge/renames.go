// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// RenamedTwice returns the former IDs of the primitives that the change and the document seem to have renamed in
// different ways. [Change.Apply] reports a conflict for each, but keeps both new names, which may run a service twice.
func (c Change) RenamedTwice(root *etree.Element) []string {
	return c.renamedTwice(flatten(root))
}

// renamedTwice takes a flat configuration. A rename is not recorded as such, so any replacement of a primitive with
// one that has the same agent counts as a rename.
func (c Change) renamedTwice(flat *etree.Element) (ids []string) {
	resources := func(e *etree.Element) siblings { return childrenOf(document.Child(e, tagPool)) }
	was, is, here := resources(c.before), resources(c.after), resources(flat)
	for _, k := range was.keys {
		replaces := func(side, other siblings) bool {
			return side.at[k] == nil && slices.ContainsFunc(side.keys, func(n childKey) bool {
				return was.at[n] == nil && other.at[n] == nil && agentOf(was.at[k]) == agentOf(side.at[n])
			})
		}
		if agentOf(was.at[k]) != "" && replaces(is, here) && replaces(here, is) {
			ids = append(ids, k.name)
		}
	}
	return ids
}

// agentOf returns the agent type or template of a primitive, and "" for any other resource.
func agentOf(e *etree.Element) string { return document.Get(e, "type") + document.Get(e, "template") }
