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

// dropDependents removes the elements that depend on something that a rollback has removed. It takes
// the documents from before and after the rollback, modifies the latter, and returns the IDs of the
// removed elements.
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

// keepOutdatedConstraints exempts a constraint from a rollback if its earlier version names a resource that a later
// change has deleted or renamed. Its arguments and result are like those of [dropDependents].
func keepOutdatedConstraints(root, next *etree.Element) (kept []string) {
	had, has := elementsByID(root), elementsByID(next)
	namesMissing := func(e *etree.Element) bool {
		return slices.ContainsFunc(referenceAttrs[e.Tag], func(attr string) bool {
			id := document.Get(e, attr)
			return id != "" && had[id] == nil && has[id] == nil
		})
	}
	section := document.Section(next, "constraints")
	for _, e := range slices.Collect(document.Children(section, "")) {
		current := document.ChildWith(document.Section(root, "constraints"), e.Tag, "id", document.ID(e))
		if current == nil || document.Equal(current, e) || !slices.ContainsFunc(slices.Collect(document.All(e, "")), namesMissing) {
			continue
		}
		section.InsertChildAt(e.Index(), document.Clone(current))
		section.RemoveChild(e)
		kept = append(kept, document.ID(e))
	}
	return kept
}

// hasMembers reports whether a group, set, tag or constraint still refers to any resource.
func hasMembers(e *etree.Element) bool {
	return requiredChildren[e.Tag] == nil ||
		slices.ContainsFunc(requiredChildren[e.Tag], func(tag string) bool { return document.Child(e, tag) != nil }) ||
		cmp.Or(document.Get(e, "rsc"), document.Get(e, "rsc-pattern"), document.Get(e, "first")) != ""
}

// elementsByID maps IDs to the configuration elements that define them. It skips elements
// in which the id attribute refers to another element.
func elementsByID(root *etree.Element) map[string]*etree.Element {
	out := map[string]*etree.Element{}
	for e := range document.All(document.Child(root, "configuration"), "") {
		if id := document.ID(e); id != "" && !slices.Contains(referenceAttrs[e.Tag], "id") {
			out[id] = e
		}
	}
	return out
}
