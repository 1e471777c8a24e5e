// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// A merge compares XML elements by ID, so it misses conflicts in which the two sides modify different elements or
// attributes. The methods in this file find such conflicts. Like the merge, they resolve them in favor of the user.

// restoreRedirectedConstraints handles the constraints that c has made to refer to other resources. Such an edit
// depends on the whole constraint. For example, deleting a group copies each of its constraints for the members.
// If the newer CIB has changed the constraint in any way, the user's version replaces the merged one, and a conflict
// is reported.
func (c *Config) restoreRedirectedConstraints(merged *Config) (conflicts []merge.Conflict) {
	before, theirs := View(c.base), View(merged.base)
	for _, own := range c.section("constraints", false).ChildElements() {
		id := document.ID(own)
		was, existed := before.Find(id)
		is, exists := theirs.Find(id)
		if !existed || !exists || document.Equal(was.Element, is.Element) ||
			slices.Equal(grammar.Mentions(was), grammar.Mentions(grammar.ObjectOf(own, ""))) {
			continue
		}
		section := merged.section("constraints", false)
		if e := document.ChildWith(section, own.Tag, "id", id); e != nil && !document.Equal(e, own) {
			section.InsertChildAt(e.Index(), document.Clone(own))
			section.RemoveChild(e)
			conflicts = append(conflicts, merge.Conflict{Object: id})
		}
	}
	merged.invalidate()
	return conflicts
}

// restoreOverriddenValues handles the values that the user has set, and that take effect in c but not in the merged
// configuration. That happens if the newer CIB has another attribute set with the same name, because each tool
// chooses its own IDs for new sets. The user's value is made to take effect again, and a conflict is reported.
func (c *Config) restoreOverriddenValues(merged *Config) (conflicts []merge.Conflict) {
	before, present := document.NewIndex(View(c.base).configuration()), document.NewIndex(merged.configuration())
	for nv := range document.All(c.configuration(), "nvpair") {
		id, name, value := document.ID(nv), document.Get(nv, "name"), document.Get(nv, "value")
		isSet := c.stated[id] || before[id] == nil || !document.Equal(before[id], nv)
		if !isSet || present[id] == nil || c.decidingPair(nv.Parent(), name) != nv {
			continue
		}
		set := present[id].Parent()
		other := merged.decidingPair(set, name)
		if other == nil || document.Get(other, "value") == value {
			continue
		}
		owner := set.Parent()
		conflicts = append(conflicts, merge.Conflict{Object: cmp.Or(document.ID(owner), document.ID(other.Parent())), Name: name})
		if other.Parent().Parent() == owner && !merged.isShared(other) {
			document.Set(other, "value", value)
		} else {
			merged.addPair(owner, set.Tag, "", name, value)
		}
	}
	return conflicts
}

// decidingPair returns the nvpair that gives a name its effective value, among an attribute set and its siblings.
// It ignores the sets that have a rule, and returns nil if no other set has the name.
func (c *Config) decidingPair(set *etree.Element, name string) *etree.Element {
	_, nv := rule.PrecedenceOf(c.root, set.Parent(), set.Tag).Unconditional().Source(name)
	return nv
}
