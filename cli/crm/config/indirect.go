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

// redirectedConstraints returns the IDs of the constraints that c has made to refer to other resources, or has copied
// for a former member of a group. It omits a constraint that has only followed the rename of a resource.
func (c *Config) redirectedConstraints() (ids []string) {
	before, added := View(c.base), c.addedConstraints()
	isSame := func(oldID, newID string) bool {
		old, existed := before.Find(oldID)
		now, exists := c.Find(newID)
		_, isKept := c.Find(oldID)
		_, wasTaken := before.Find(newID)
		return oldID == newID || existed && exists && !isKept && !wasTaken && old.Element.Tag == now.Element.Tag
	}
	for _, e := range c.section("constraints", false).ChildElements() {
		was, existed := before.Find(document.ID(e))
		if !existed {
			continue
		}
		now := grammar.ObjectOf(e, "")
		if !slices.EqualFunc(grammar.Mentions(was), grammar.Mentions(now), isSame) ||
			isCopied(now, before.resourcesOf(was), c.resourcesOf(now), added[e.Tag]) {
			ids = append(ids, now.ID)
		}
	}
	return ids
}

// addedConstraints returns the constraints that c has added, by their XML tag.
func (c *Config) addedConstraints() map[string][]grammar.Object {
	before, added := View(c.base), map[string][]grammar.Object{}
	for _, e := range c.section("constraints", false).ChildElements() {
		if _, existed := before.Find(document.ID(e)); !existed {
			added[e.Tag] = append(added[e.Tag], grammar.ObjectOf(e, ""))
		}
	}
	return added
}

// resourcesOf returns the IDs of the resources that a constraint names, and of all their members.
func (c *Config) resourcesOf(constraint grammar.Object) (ids []string) {
	for _, id := range grammar.Mentions(constraint) {
		if o, ok := c.Find(id); ok {
			ids = append(append(ids, id), grammar.Mentions(o)...)
		}
	}
	return ids
}

// isCopied reports whether one of the added constraints takes the place of the original for a resource that the
// original used to cover and no longer does. The ID that [Config.inheritConstraints] gives to a copy identifies it even
// if that resource has been renamed.
func isCopied(original grammar.Object, covered, covers []string, added []grammar.Object) bool {
	return slices.ContainsFunc(covered, func(id string) bool {
		return !slices.Contains(covers, id) && slices.ContainsFunc(added, func(o grammar.Object) bool {
			return o.ID == original.ID+"-"+id || slices.Contains(grammar.Mentions(o), id)
		})
	})
}

// resolveRedirectedConstraints reports a conflict for each constraint that one side has made to refer to other
// resources while the other side has changed it too. The user's version then replaces the merged one. A mixture of both
// could be a constraint that nobody wrote, or disagree with the copies that the members of a deleted group inherit.
func (c *Config) resolveRedirectedConstraints(merged *Config) (conflicts []merge.Conflict) {
	before, theirs := View(c.base), Between(c.base, merged.base)
	byUser, byOthers := c.redirectedConstraints(), theirs.redirectedConstraints()
	for _, id := range slices.Concat(byUser, byOthers) {
		was, _ := before.Find(id)
		own, isKept := c.Find(id)
		other, exists := theirs.Find(id)
		clashes := slices.Contains(byUser, id) && !document.Equal(was.Element, other.Element) ||
			slices.Contains(byOthers, id) && !document.Equal(was.Element, own.Element)
		if !isKept || !exists || !clashes || document.Equal(own.Element, other.Element) {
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
// renaming a constraint or deleting a group does. Such a constraint is gone or redirected, and c has added a
// constraint of the same kind. A later change to the original does not reach the new ones.
func (c *Config) SupersededConstraints() (ids []string) {
	added, redirected := c.addedConstraints(), c.redirectedConstraints()
	for _, e := range View(c.base).section("constraints", false).ChildElements() {
		id := document.ID(e)
		if _, isKept := c.Find(id); len(added[e.Tag]) > 0 && (!isKept || slices.Contains(redirected, id)) {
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
