// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// UnintendedClones returns the IDs of the primitives that [Change.Apply] would put into a clone, although neither the
// change nor the given document clones them. That happens if one side clones a group and the other side adds a member
// to that group. The cluster would run such a primitive on several nodes. Apply reports a conflict for each of them.
func (c Change) UnintendedClones(root *etree.Element) []string {
	next, _ := c.Apply(root)
	return c.unintendedClones(root, next)
}

// unintendedClones is like [Change.UnintendedClones], but takes the result of the merge as its second argument.
func (c Change) unintendedClones(root, next *etree.Element) (ids []string) {
	wasCloned := map[string]bool{}
	for _, p := range clonedPrimitives(root) {
		wasCloned[document.ID(p)] = true
	}
	for _, p := range clonedPrimitives(next) {
		if !wasCloned[document.ID(p)] && !c.hasSameParents(p) {
			ids = append(ids, document.ID(p))
		}
	}
	return ids
}

func clonedPrimitives(root *etree.Element) (list []*etree.Element) {
	for top := range document.Children(document.Section(root, "resources"), "") {
		if top.Tag == "clone" || top.Tag == "master" {
			list = slices.AppendSeq(list, document.All(top, "primitive"))
		}
	}
	return list
}

// hasSameParents reports whether the configuration that the change produces has a resource in the same group and clone
// as the resource's own document does.
func (c Change) hasSameParents(e *etree.Element) bool {
	for ; isResource(e.Parent()); e = e.Parent() {
		if !c.hasMember(document.ID(e.Parent()), document.ID(e)) {
			return false
		}
	}
	return true
}

// hasMember reports whether a group or clone has the given member in the configuration that the change produces. A
// change that an older release has stored does not list the members of the groups and clones that it leaves alone. Such
// a group or clone is assumed to contain every resource that the change knows and does not list elsewhere.
func (c Change) hasMember(parent, member string) bool {
	pool := childrenOf(document.Child(c.after, tagPool))
	find := func(id string) *etree.Element { return pool.at[childKey{name: id, nth: 1}] }
	e := find(parent)
	if e == nil || document.Child(e, tagMember) != nil {
		return document.ChildWith(e, tagMember, "id", member) != nil
	}
	return find(member) != nil && document.ByID(c.after, tagMember, member) == nil
}
