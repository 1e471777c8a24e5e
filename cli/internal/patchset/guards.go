// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// These constants name the guard attributes that [AddGuards] adds to <change> elements. A
// patchset without version numbers can be applied to a document that other clients have
// changed in the meantime. Without the guards, the patchset could then silently reorder a
// group or overwrite a newer change. Pacemaker ignores these attributes.
const (
	// attrAfter is used when a change creates or moves a member of a group or resource set. It
	// holds the ID of the preceding member, or "" if there is none. The change's numeric
	// position is not enough to get the start order right, because the position also counts
	// children that are not members, such as attribute sets.
	attrAfter = "after-member"
	// attrMembers lists the members that the group or resource set had when the patchset was created. If the members
	// have changed since then, the patchset is rejected, because the patchset does not say where a new member belongs
	// in the order.
	attrMembers = "former-members"
	// attrContent holds the digest of a resource that the patchset deletes. A patchset moves or renames a resource by
	// deleting it and creating it again, which would lose any later change to the resource. The patchset is therefore
	// rejected if the digest no longer matches. The attribute is added only if the patchset also creates a primitive.
	attrContent = "content-digest"
)

// AddGuards makes a patchset safe to apply to a later version of the document. The patchset must be the result of
// [Make] for the documents a and b.
func AddGuards(diff, a, b *etree.Element) {
	before, after := wrap(a), wrap(b)
	createsPrimitive := slices.ContainsFunc(diff.ChildElements(), func(change *etree.Element) bool {
		return document.Get(change, "operation") == "create" && holdsPrimitive(change)
	})
	for change := range document.Children(diff, "change") {
		switch path := document.Get(change, "path"); document.Get(change, "operation") {
		case "delete":
			if e, ok := find(before, path, -1).(*etree.Element); ok && createsPrimitive && holdsPrimitive(e) {
				document.Set(change, attrContent, contentDigest(e))
			}
		case "move":
			guardMember(change, before, find(after, path, -1))
		case "create":
			parent, ok := find(after, path, -1).(*etree.Element)
			if at, err := strconv.Atoi(document.Get(change, "position")); ok && err == nil && at < len(childTokens(parent)) {
				guardMember(change, before, childTokens(parent)[at].it)
			}
		}
	}
}

func holdsPrimitive(e *etree.Element) bool {
	return e.Tag == "primitive" || e.FindElement(".//primitive") != nil
}

// wrap returns a new element whose only child is a copy of the document's root element. The
// paths in a patchset, such as /cib/configuration, are resolved relative to the new element.
func wrap(root *etree.Element) *etree.Element {
	top := &etree.Element{}
	top.AddChild(document.Clone(root))
	return top
}

// memberList returns the IDs of the members of a group or resource set, separated by spaces.
func memberList(parent *etree.Element) string {
	var ids []string
	for e := range document.Children(parent, "") {
		if document.IsMember(parent, e) {
			ids = append(ids, document.ID(e))
		}
	}
	return strings.Join(ids, " ")
}

// memberBefore returns the ID of the last member among the first n children of parent, or "" if there is none.
func memberBefore(parent *etree.Element, n int) string {
	for _, t := range slices.Backward(parent.Child[:n]) {
		if e, ok := t.(*etree.Element); ok && document.IsMember(parent, e) {
			return document.ID(e)
		}
	}
	return ""
}

// guardMember adds guard attributes to a change that creates or moves the XML node t. It does
// nothing unless t is a member of a group or resource set. The argument before holds the old
// document.
func guardMember(change, before *etree.Element, t etree.Token) {
	if t != nil && document.IsMember(t.Parent(), t) {
		document.Set(change, attrAfter, memberBefore(t.Parent(), t.Index()))
		document.Set(change, attrMembers, memberList(parentOf(before, change)))
	}
}

// parentOf returns the parent of the XML node that a change creates or moves. It returns nil
// if the document has no such parent element.
func parentOf(top, change *etree.Element) *etree.Element {
	e, _ := find(top, document.Get(change, "path"), -1).(*etree.Element)
	if e != nil && document.Get(change, "operation") == "move" {
		return e.Parent()
	}
	return e
}

// index returns the index at which to insert a created or moved XML node. The result is
// normally the position from the patchset. For a member of a group or resource set, the
// position is adjusted if necessary, so that the member follows the one that [attrAfter]
// names.
func (p placement) index() int {
	at := min(p.position, len(p.parent.Child))
	anchor, isAnchored := document.Lookup(p.change, attrAfter)
	if !isAnchored || memberBefore(p.parent, at) == anchor {
		return at
	}
	for i := range len(p.parent.Child) + 1 {
		if memberBefore(p.parent, i) == anchor {
			return i
		}
	}
	return at
}

// checkGuards returns an error if the document has changed in a way that makes the patchset unsafe. It must be called
// before any change is applied.
func checkGuards(top, diff *etree.Element) error {
	for change := range document.Children(diff, "change") {
		path, problem := document.Get(change, "path"), ""
		if want, ok := document.Lookup(change, attrMembers); ok && memberList(parentOf(top, change)) != want {
			problem = "the members of the group or resource set have changed at " + path
		}
		if want, ok := document.Lookup(change, attrContent); ok {
			if e, ok := find(top, path, -1).(*etree.Element); !ok || contentDigest(e) != want {
				problem = path + " has been changed or removed"
			}
		}
		if problem != "" {
			return fmt.Errorf("%w: %s; create the patchset again from the current CIB", ErrMismatch, problem)
		}
	}
	return nil
}

// contentDigest returns a digest of an element that does not depend on the order of attributes.
func contentDigest(e *etree.Element) string {
	e = document.Clone(e)
	for descendant := range document.All(e, "") {
		descendant.SortAttrs()
	}
	return document.MD5(e)
}
