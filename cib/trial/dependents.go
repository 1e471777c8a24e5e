// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package trial

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// referenceAttrs lists, for each tag, the attributes that refer to another element.
var referenceAttrs = map[string][]string{
	"resource_ref": {"id"}, "obj_ref": {"id"}, "role": {"id"}, "primitive": {"template"}, "acl_permission": {"reference"},
	"rsc_location": {"rsc"}, "rsc_ticket": {"rsc"}, "rsc_colocation": {"rsc", "with-rsc"}, "rsc_order": {"first", "then"},
}

// requiredChildren lists, for each kind of container element, the child tags that count as
// content. A container needs at least one such child.
var requiredChildren = map[string][]string{
	"group": {"primitive"}, "clone": {"primitive", "group"}, "master": {"primitive", "group"},
	"tag": {"obj_ref"}, "resource_set": {"resource_ref"},
	"rsc_location": {"resource_set"}, "rsc_ticket": {"resource_set"}, "rsc_colocation": {"resource_set"}, "rsc_order": {"resource_set"},
}

// dropDependents completes a rollback. If the rollback has removed an element, the function also removes the
// elements that depend on it, and returns their IDs. The first argument is the document before the rollback. The
// second is the document after the rollback, which the function modifies.
//
// For example, an unconfirmed commit creates a resource. An administrator then moves the resource,
// which adds a location constraint. The rollback must remove that constraint together with the
// resource.
func dropDependents(root, next *etree.Element) (dropped []string) {
	had := elementsByID(root)
	for again := true; again; { // terminates, because every pass but the last removes an element
		again = false
		has := elementsByID(next)
		for _, e := range slices.Collect(document.All(document.Child(next, "configuration"), "")) {
			gone := func(attr string) bool { return had[document.Get(e, attr)] != nil && has[document.Get(e, attr)] == nil }
			was := had[document.ID(e)]
			emptied := was != nil && was.Tag == e.Tag && hasMembers(was) && !hasMembers(e)
			if emptied || gone("id-ref") || slices.ContainsFunc(referenceAttrs[e.Tag], gone) {
				dropped, again = append(dropped, cmp.Or(document.ID(e), document.ID(e.Parent()))), true
				e.Parent().RemoveChild(e)
			}
		}
	}
	return dropped
}

// repairConstraints fixes constraints after a rollback. A restored constraint might name a resource that no longer
// exists. The resource might have been deleted or renamed after the commit. The argument root is the document before
// the rollback, and next is the document after it, which the function modifies.
//
// For each such constraint, the function takes the first of these options that applies:
//
//  1. If all resources of the constraint in root still exist, it keeps that version
//     instead of the restored one. The result "kept" lists the IDs of these constraints.
//  2. If the version in root names an existing resource that the restored version lacks, it does nothing, and the
//     document remains invalid. The existing resource might be the missing resource under a new ID. Removing the old
//     reference could then break the order of the resources.
//  3. Otherwise it removes the missing resources from the restored version. The result
//     "dropped" lists the removed references in the form CONSTRAINT.RESOURCE.
func repairConstraints(root, next *etree.Element) (kept, dropped []string) {
	had, has := elementsByID(root), elementsByID(next)
	isGone := func(id string) bool { return has[id] == nil }
	section := document.Section(next, "constraints")
	for _, e := range slices.Collect(document.Children(section, "")) {
		named := namedBy(e)
		current := document.ChildWith(document.Section(root, "constraints"), e.Tag, "id", document.ID(e))
		switch {
		case !slices.ContainsFunc(named, func(id string) bool { return isGone(id) && had[id] == nil }):
		case current != nil && !slices.ContainsFunc(namedBy(current), isGone):
			section.InsertChildAt(e.Index(), document.Clone(current))
			section.RemoveChild(e)
			kept = append(kept, document.ID(e))
		case !slices.ContainsFunc(namedBy(current), func(id string) bool { return !isGone(id) && !slices.Contains(named, id) }):
			for _, id := range named {
				if isGone(id) {
					dropped = append(dropped, document.ID(e)+"."+id)
				}
			}
			dropReferences(e, isGone)
		}
	}
	return kept, dropped
}

// namedBy returns the IDs of the resources that a constraint names. The constraint may be nil.
func namedBy(constraint *etree.Element) (ids []string) {
	for e := range document.All(constraint, "") {
		for _, attr := range referenceAttrs[e.Tag] {
			if id := document.Get(e, attr); id != "" {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// dropReferences removes each part of a constraint that names a missing resource. It also removes a resource set,
// or the constraint itself, if no resources remain in it.
func dropReferences(e *etree.Element, isGone func(id string) bool) {
	for _, child := range e.ChildElements() {
		dropReferences(child, isGone)
	}
	if !hasMembers(e) || slices.ContainsFunc(namedBy(e), isGone) {
		e.Parent().RemoveChild(e)
	}
}

// hasMembers reports whether a group, set, tag or constraint still refers to any resource.
func hasMembers(e *etree.Element) bool {
	return requiredChildren[e.Tag] == nil ||
		slices.ContainsFunc(requiredChildren[e.Tag], func(tag string) bool { return document.Child(e, tag) != nil }) ||
		cmp.Or(document.Get(e, "rsc"), document.Get(e, "rsc-pattern"), document.Get(e, "first")) != ""
}

// elementsByID returns the elements of the configuration, keyed by ID. It skips elements such as resource_ref,
// whose id attribute is a reference to another element.
func elementsByID(root *etree.Element) map[string]*etree.Element {
	out := map[string]*etree.Element{}
	for e := range document.All(document.Child(root, "configuration"), "") {
		if id := document.ID(e); id != "" && !slices.Contains(referenceAttrs[e.Tag], "id") {
			out[id] = e
		}
	}
	return out
}
