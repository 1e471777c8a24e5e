// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// A merge compares XML elements by ID, so it misses conflicts in which the two sides modify different elements or
// attributes. The methods in this file find such conflicts.

// CopiedConstraints returns the IDs of the constraints that c may have copied for the members of a deleted group or
// clone. Such a constraint no longer refers to the group or clone, and c has added constraints of the same kind.
// A change that is merged into the original later does not reach the copies.
func (c *Config) CopiedConstraints() (ids []string) {
	before, constraints := View(c.base), c.section("constraints", false).ChildElements()
	hasNew := map[string]bool{}
	for _, e := range constraints {
		if _, existed := before.Find(document.ID(e)); !existed {
			hasNew[e.Tag] = true
		}
	}
	for _, e := range constraints {
		was, existed := before.Find(document.ID(e))
		if !existed || !hasNew[e.Tag] {
			continue
		}
		named := grammar.Mentions(grammar.ObjectOf(e, ""))
		if slices.ContainsFunc(grammar.Mentions(was), func(id string) bool {
			rsc, ok := before.Find(id)
			return ok && slices.ContainsFunc(rsc.Element.ChildElements(), grammar.IsResource) && !slices.Contains(named, id)
		}) {
			ids = append(ids, document.ID(e))
		}
	}
	return ids
}

// resolveCopiedConstraints reports a conflict for each constraint that one side has copied and the other has
// changed. If c has made the copies, its version replaces the merged constraint, so that they agree with it.
func (c *Config) resolveCopiedConstraints(merged *Config) (conflicts []merge.Conflict) {
	theirs := Between(c.base, merged.base)
	for _, id := range c.CopiedConstraints() {
		own, _ := c.Find(id)
		if o, ok := merged.Find(id); ok && !document.Equal(o.Element, own.Element) {
			section := o.Element.Parent()
			section.InsertChildAt(o.Element.Index(), document.Clone(own.Element))
			section.RemoveChild(o.Element)
			merged.invalidate()
			conflicts = append(conflicts, merge.Conflict{Object: id})
		}
	}
	for _, id := range theirs.CopiedConstraints() {
		other, _ := theirs.Find(id)
		if o, ok := merged.Find(id); !ok || !document.Equal(o.Element, other.Element) {
			conflicts = append(conflicts, merge.Conflict{Object: id, Gone: !ok})
		}
	}
	return conflicts
}

// restoreOverriddenValues handles the values that the user has set, and that take effect in c but not in the merged
// configuration. That happens if the newer CIB has the same name in another attribute set, because each tool
// chooses its own IDs for new sets. It also happens if the newer CIB sets the same option under a newer name. The
// user's value is made to take effect again, and a conflict is reported.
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
			merged.addPair(owner, set.Tag, "", cmp.Or(document.Get(other, "name"), name), value)
		}
	}
	return conflicts
}

// decidingPair returns the nvpair that gives a name its effective value, among an attribute set and its siblings.
// A newer name for the same option takes precedence. Sets that have a rule are ignored. The result may be nil.
func (c *Config) decidingPair(set *etree.Element, name string) *etree.Element {
	sets := rule.PrecedenceOf(c.root, set.Parent(), set.Tag).Unconditional()
	for sibling := range document.Children(set.Parent(), set.Tag) {
		if newer := options.Overriding(sibling, name); newer != nil && document.Child(sibling, "rule") == nil {
			name = document.Get(newer, "name")
		}
	}
	_, nv := sets.Source(name)
	return nv
}
