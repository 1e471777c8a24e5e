// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// RenamedTwice finds the primitives that both sides of a merge seem to have renamed, each side to a different ID.
// The two sides are the change c and the given document. The result lists the original IDs. [Change.Apply] reports
// a conflict for each such primitive, but keeps the primitive under both new IDs, so the cluster might run the
// service twice.
func (c Change) RenamedTwice(root *etree.Element) []string {
	return c.renamedTwice(flatten(root))
}

// renamedTwice implements [Change.RenamedTwice] for a configuration in flat form (see [flatten]). A change does
// not record renames. A primitive therefore counts as renamed if it was removed and a new primitive with the same
// agent was added.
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
