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

// redirectedConstraints returns the IDs of the constraints that c has made to refer to other resources. A constraint
// that has only followed the rename of a resource does not count.
func (c *Config) redirectedConstraints() (ids []string) {
	before := View(c.base)
	isSame := func(oldID, newID string) bool {
		old, existed := before.Find(oldID)
		now, exists := c.Find(newID)
		_, isKept := c.Find(oldID)
		_, wasTaken := before.Find(newID)
		return oldID == newID || existed && exists && !isKept && !wasTaken && old.Element.Tag == now.Element.Tag
	}
	for _, e := range c.section("constraints", false).ChildElements() {
		was, existed := before.Find(document.ID(e))
		if existed && !slices.EqualFunc(grammar.Mentions(was), grammar.Mentions(grammar.ObjectOf(e, "")), isSame) {
			ids = append(ids, document.ID(e))
		}
	}
	return ids
}

// resolveRedirectedConstraints reports a conflict for each constraint that one side has made to refer to other
// resources while the other side has changed it too. The user's version then replaces the merged one. A mixture of both
// could be a constraint that nobody wrote, or disagree with the copies that the members of a deleted group inherit.
func (c *Config) resolveRedirectedConstraints(merged *Config) (conflicts []merge.Conflict) {
	before, theirs := View(c.base), Between(c.base, merged.base)
	for _, id := range slices.Concat(c.redirectedConstraints(), theirs.redirectedConstraints()) {
		was, _ := before.Find(id)
		own, isKept := c.Find(id)
		other, exists := theirs.Find(id)
		if !isKept || !exists || document.Equal(own.Element, other.Element) ||
			document.Equal(was.Element, own.Element) || document.Equal(was.Element, other.Element) {
			continue
		}
		conflicts = append(conflicts, merge.Conflict{Object: id})
		if o, ok := merged.Find(id); ok {
			o.Element.Parent().InsertChildAt(o.Element.Index(), document.Clone(own.Element))
			o.Element.Parent().RemoveChild(o.Element)
			merged.invalidate()
		}
	}
	return conflicts
}

// SupersededConstraints returns the IDs of the constraints whose effect c may have passed on to new constraints, as
// renaming a constraint or deleting a group does. Such a constraint is gone or refers to other resources, and c has
// added a constraint of the same kind. A later change to the original does not reach the new ones.
func (c *Config) SupersededConstraints() (ids []string) {
	before, hasNew := View(c.base), map[string]bool{}
	for _, e := range c.section("constraints", false).ChildElements() {
		if _, existed := before.Find(document.ID(e)); !existed {
			hasNew[e.Tag] = true
		}
	}
	redirected := c.redirectedConstraints()
	for _, e := range before.section("constraints", false).ChildElements() {
		id := document.ID(e)
		if _, isKept := c.Find(id); hasNew[e.Tag] && (!isKept || slices.Contains(redirected, id)) {
			ids = append(ids, id)
		}
	}
	return ids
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
