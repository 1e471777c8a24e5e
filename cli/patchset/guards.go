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

// A patchset without versions can be applied to a document that others have changed. Some changes would then do harm
// unnoticed, so their <change> elements get extra attributes. Pacemaker and older releases ignore these attributes.
const (
	// attrAfter names the member that precedes a created or moved member of a group or resource set. It is empty for
	// the first member. A position alone can give the wrong start order, because it also counts other children.
	attrAfter = "after-member"
	// attrMembers lists the members that the group or set had before the change. The patchset says nothing about the
	// order of any others.
	attrMembers = "former-members"
	// attrContent holds the digest of a deleted resource, if the patchset also creates a primitive. That primitive
	// might be a moved or renamed copy, which would overwrite later changes to the original.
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

// wrap returns a new element whose only child is a copy of the document. The paths of a patchset start there.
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

// guardMember guards a change that creates or moves t, if t is a member. The argument before holds the old document.
func guardMember(change, before *etree.Element, t etree.Token) {
	if t != nil && document.IsMember(t.Parent(), t) {
		document.Set(change, attrAfter, memberBefore(t.Parent(), t.Index()))
		document.Set(change, attrMembers, memberList(parentOf(before, change)))
	}
}

// parentOf returns the element in which a change creates or moves a child, or nil if the document lacks that element.
func parentOf(top, change *etree.Element) *etree.Element {
	e, _ := find(top, document.Get(change, "path"), -1).(*etree.Element)
	if e != nil && document.Get(change, "operation") == "move" {
		return e.Parent()
	}
	return e
}

// index returns the index at which to insert a created or moved XML node. That is the position from the patchset,
// unless a member would then follow the wrong member.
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
			problem = "the members have changed at " + path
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
