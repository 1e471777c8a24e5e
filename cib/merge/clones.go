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
func (c Change) unintendedClones(root, next *etree.Element) []string {
	wasCloned := map[string]bool{}
	for _, id := range clonedPrimitives(root) {
		wasCloned[id] = true
	}
	return slices.DeleteFunc(clonedPrimitives(next), func(id string) bool { return wasCloned[id] || c.mayClone(id) })
}

func isClone(e *etree.Element) bool { return e.Tag == "clone" || e.Tag == "master" }

func clonedPrimitives(root *etree.Element) (ids []string) {
	for top := range document.Children(document.Section(root, "resources"), "") {
		if !isClone(top) {
			continue
		}
		for p := range document.All(top, "primitive") {
			ids = append(ids, document.ID(p))
		}
	}
	return ids
}

// mayClone reports whether a resource might be part of a clone in the configuration that the change produces. A change
// that an older release has stored does not list the members of the groups and clones that it leaves alone. Such a
// group or clone is assumed to contain every resource.
func (c Change) mayClone(id string) bool {
	pool := slices.Collect(document.Children(document.Child(c.after, tagPool), ""))
	mayContain := func(e *etree.Element, id string) bool {
		return document.Child(e, tagMember) == nil || document.ChildWith(e, tagMember, "id", id) != nil
	}
	hasClone := func(id string) bool {
		return slices.ContainsFunc(pool, func(e *etree.Element) bool { return isClone(e) && mayContain(e, id) })
	}
	return hasClone(id) || slices.ContainsFunc(pool, func(e *etree.Element) bool {
		return e.Tag == "group" && mayContain(e, id) && hasClone(document.ID(e))
	})
}
