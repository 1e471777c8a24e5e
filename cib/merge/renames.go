// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// RenamedTwice finds the primitives that appear to have been renamed on both sides of a merge, to two different IDs.
// The two sides are the change c and the given document. The result lists the original IDs. [Change.Apply] reports a
// conflict for each such primitive, but keeps the primitive under both new IDs, so the cluster might run the service
// twice.
func (c Change) RenamedTwice(root *etree.Element) []string {
	_, ids := c.lostRenames(flatten(root))
	return ids
}

// lostRenames examines the primitives that the change has renamed. It finds those for which the target configuration
// has neither the old nor the new ID. The argument is the target configuration in flat form (see [flatten]). The first
// result lists all such primitives. The second result lists only those that were renamed, rather than deleted, in the
// target configuration.
//
// A change does not record renames. A primitive therefore counts as renamed if it was removed
// and a new primitive with the same agent was added.
func (c Change) lostRenames(flat *etree.Element) (all, renamedTwice []string) {
	resources := func(e *etree.Element) siblings { return childrenOf(document.Child(e, tagPool)) }
	was, is, here := resources(c.before), resources(c.after), resources(flat)
	for _, k := range was.keys {
		replaces := func(side, other siblings) bool {
			return side.at[k] == nil && slices.ContainsFunc(side.keys, func(n childKey) bool {
				return was.at[n] == nil && other.at[n] == nil && agentOf(was.at[k]) == agentOf(side.at[n])
			})
		}
		if agentOf(was.at[k]) == "" || here.at[k] != nil || !replaces(is, here) {
			continue
		}
		all = append(all, k.name)
		if replaces(here, is) {
			renamedTwice = append(renamedTwice, k.name)
		}
	}
	return all, renamedTwice
}

// agentOf returns the agent type or template of a primitive. A bundle runs its own containers, so it is treated like a
// primitive. The result is the same fixed string for every bundle. The result is "" for any other resource.
func agentOf(e *etree.Element) string {
	if e.Tag == "bundle" {
		return "<bundle>"
	}
	return document.Get(e, "type") + document.Get(e, "template")
}
