// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/rule"
)

// A merge compares XML elements by ID, so it detects a conflict only if the user and another
// client modify the same attribute of the same element. The methods in this file find
// conflicts between changes to different elements or attributes.

// redirectedConstraints returns the IDs of the constraints that the edits in c have
// redirected. A constraint is redirected if it now refers to different resources. It also
// counts as redirected if it was copied for a resource that has left a group. Renaming a
// resource does not count as redirecting its constraints.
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

// addedConstraints returns the constraints that the edits in c have added, keyed by XML tag.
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

// isCopied reports whether one of the added constraints is a copy of the original constraint. The argument "covered"
// lists the resources that the original applied to before the edit. The argument "covers" lists the resources that it
// applies to now.
//
// If the original no longer applies to a resource, an edit might have made a copy for that resource. isCopied
// recognizes the copy in two ways. Either the added constraint names the resource, or it has the ID that
// [Config.inheritConstraints] generates for the resource. The ID identifies the copy even if the resource has since
// been renamed.
func isCopied(original grammar.Object, covered, covers []string, added []grammar.Object) bool {
	return slices.ContainsFunc(covered, func(id string) bool {
		return !slices.Contains(covers, id) && slices.ContainsFunc(added, func(o grammar.Object) bool {
			return o.ID == original.ID+"-"+id || slices.Contains(grammar.Mentions(o), id)
		})
	})
}

// resolveRedirectedConstraints handles the constraints that both the user and another client have changed. If either
// side has made such a constraint refer to different resources, the method reports a conflict. The method then replaces
// the merged constraint with the user's version.
//
// Combining the two versions would be unsafe. The result could be a constraint that neither side intended. Also,
// deleting a group copies its constraints to its members, and the combined version could contradict those copies.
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

// SupersededConstraints returns the IDs of the constraints that the edits in c may have
// replaced with new constraints. For example, renaming a constraint replaces it, and deleting
// a group copies the group's constraints to its members. A later change to the original
// constraint has no effect on these replacements.
//
// A constraint is included if two conditions hold. First, the edits have deleted the constraint or made it apply to
// different resources. Second, the edits have added a constraint of the same kind.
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

// restoreOverriddenValues checks the values that the user has set. In the merged configuration, another setting might
// override such a value. The method then makes the user's value take effect again, and reports a conflict.
//
// A merge can override a value in two ways. First, the newer CIB might set the same name in
// another attribute set, because each tool chooses its own IDs for new sets. Second, the newer
// CIB might set the same option under a newer synonym, which takes precedence.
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

// decidingPair returns the nvpair that determines the effective value of the named attribute,
// or nil if there is none. It searches the given attribute set and its sibling sets, except
// for sets that have a rule. If an option is also set under a newer synonym, the synonym takes
// precedence.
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
