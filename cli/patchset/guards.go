// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A patchset without versions can be applied to a document that others have changed. Two kinds of change would then do
// harm unnoticed, so their <change> elements get an extra attribute. Pacemaker and older releases ignore both.
const (
	// attrAfter names the member that precedes a created or moved member of a group or resource set. It is empty for
	// the first member. A position alone can give the wrong start order, because it also counts other children.
	attrAfter = "after-member"
	// attrContent holds the digest of a deleted element whose resources the patchset creates again elsewhere. The
	// new copies would otherwise overwrite later changes to those resources.
	attrContent = "content-digest"
)

// AddGuards makes a patchset safe to apply to a later version of the document. The patchset must be the result of
// [Make] for the documents a and b.
func AddGuards(diff, a, b *etree.Element) {
	before, after := wrap(a), wrap(b)
	kept := map[string]bool{}
	for r := range document.All(after, "primitive") {
		kept[document.ID(r)] = true
	}
	for change := range document.Children(diff, "change") {
		switch path := document.Get(change, "path"); document.Get(change, "operation") {
		case "delete":
			e, ok := find(before, path, -1).(*etree.Element)
			if ok && slices.ContainsFunc(slices.Collect(document.All(e, "primitive")), func(r *etree.Element) bool { return kept[document.ID(r)] }) {
				document.Set(change, attrContent, contentDigest(e))
			}
		case "move":
			addAnchor(change, find(after, path, -1))
		case "create":
			parent, ok := find(after, path, -1).(*etree.Element)
			if at, err := strconv.Atoi(document.Get(change, "position")); ok && err == nil && at < len(childTokens(parent)) {
				addAnchor(change, childTokens(parent)[at].it)
			}
		}
	}
}

// wrap returns a new element whose only child is a copy of the document. The paths of a patchset start there.
func wrap(root *etree.Element) *etree.Element {
	top := &etree.Element{}
	top.AddChild(document.Clone(root))
	return top
}

// isMember reports whether t is one of the children of parent that start in the order in which they are listed.
func isMember(parent *etree.Element, t etree.Token) bool {
	e, ok := t.(*etree.Element)
	return ok && (parent.Tag == "group" && e.Tag == "primitive" || parent.Tag == "resource_set" && e.Tag == "resource_ref")
}

// memberBefore returns the ID of the last member among the first n children of parent, or "" if there is none.
func memberBefore(parent *etree.Element, n int) string {
	for _, t := range slices.Backward(parent.Child[:n]) {
		if e, ok := t.(*etree.Element); ok && isMember(parent, e) {
			return document.ID(e)
		}
	}
	return ""
}

// addAnchor records in a change which member precedes t, if t is a member itself.
func addAnchor(change *etree.Element, t etree.Token) {
	if t != nil && isMember(t.Parent(), t) {
		document.Set(change, attrAfter, memberBefore(t.Parent(), t.Index()))
	}
}

// index returns the index at which to insert a created or moved XML node. That is the position from the patchset,
// unless a member would then follow the wrong member.
func (p placement) index() (int, error) {
	at := min(p.position, len(p.parent.Child))
	anchor, isAnchored := document.Lookup(p.change, attrAfter)
	if !isAnchored || memberBefore(p.parent, at) == anchor {
		return at, nil
	}
	for i := range len(p.parent.Child) + 1 {
		if memberBefore(p.parent, i) == anchor {
			return i, nil
		}
	}
	return 0, fmt.Errorf("%w: %s is no longer a member of %s; create the patchset again from the current CIB",
		ErrMismatch, anchor, document.ID(p.parent))
}

// checkContent returns an error if the target of a change differs from the element that the patchset was made for.
func checkContent(change *etree.Element, target etree.Token) error {
	want := document.Get(change, attrContent)
	if e, ok := target.(*etree.Element); want == "" || ok && contentDigest(e) == want {
		return nil
	}
	return fmt.Errorf("%w: %s has been changed or removed; create the patchset again from the current CIB",
		ErrMismatch, document.Get(change, "path"))
}

// contentDigest returns a digest of an element that does not depend on the order of attributes.
func contentDigest(e *etree.Element) string {
	e = document.Clone(e)
	for descendant := range document.All(e, "") {
		descendant.SortAttrs()
	}
	return document.MD5(e)
}
