// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"slices"

	"github.com/beevik/etree"
)

// A Draft builds a new version of a document while others continue to read the old one. It copies only the
// modified elements and their ancestors, and shares the rest.
//
// A shared element has no reliable parent, so etree's Parent and Index methods and [Path] do not work on
// the result of a draft. Use a [Trail] to track an element's ancestors, or [Clone] to get an ordinary tree.
type Draft struct {
	root   *etree.Element
	copies map[*etree.Element]*etree.Element // maps an original element to its copy, and a copy to itself
}

// NewDraft starts a new version of a document.
func NewDraft(root *etree.Element) *Draft {
	d := &Draft{copies: map[*etree.Element]*etree.Element{}}
	d.root = d.shallowCopy(root)
	return d
}

// Root returns the root of the new version. Its attributes may be changed.
func (d *Draft) Root() *etree.Element { return d.root }

// Edit returns a modifiable copy of the last element of a [Trail]. It also updates the trail in
// place, so that the trail refers to the new version of the document. The caller may change the
// copy's attributes. To change its children, use [Append] or [Remove], or assign to its Child
// slice.
func (d *Draft) Edit(t Trail) *etree.Element {
	for i, e := range t {
		if c := d.copies[e]; c != nil {
			t[i] = c
			continue
		}
		c := d.shallowCopy(e)
		if at := slices.IndexFunc(t[i-1].Child, func(k etree.Token) bool { return Shared(e, k) }); at >= 0 {
			t[i-1].Child[at] = c
		}
		t[i] = c
	}
	return t.End()
}

// Now returns the element in the new version that corresponds to an element of the old
// version.
func (d *Draft) Now(e *etree.Element) *etree.Element {
	if c := d.copies[e]; c != nil {
		return c
	}
	return e
}

func (d *Draft) shallowCopy(e *etree.Element) *etree.Element {
	c := &etree.Element{Space: e.Space, Tag: e.Tag, Attr: slices.Clone(e.Attr), Child: slices.Clone(e.Child)}
	d.copies[e], d.copies[c] = c, c
	return c
}

// Append adds child to the end of parent's children. Unlike etree's AddChild, it does not remove child from
// its previous parent.
func Append(parent *etree.Element, child etree.Token) {
	parent.Child = append(parent.Child, child)
}

// Remove removes child from parent's children and reports whether it was there.
func Remove(parent *etree.Element, child etree.Token) bool {
	at := slices.Index(parent.Child, child)
	if at >= 0 {
		parent.Child = slices.Delete(parent.Child, at, at+1)
	}
	return at >= 0
}

// A Trail is the list of elements from the root of a document down to one element.
type Trail []*etree.Element

// End returns the last element of the trail, or nil if the trail is empty.
func (t Trail) End() *etree.Element {
	if len(t) == 0 {
		return nil
	}
	return t[len(t)-1]
}

// Down returns a new trail that is extended by child.
func (t Trail) Down(child *etree.Element) Trail { return append(slices.Clip(t), child) }

// Path formats the trail like the function [Path].
func (t Trail) Path() string {
	b := make([]byte, 0, 64)
	for _, e := range t {
		b = appendStep(b, e)
	}
	return string(b)
}

// Search searches the subtree at the end of t in document order, starting with the subtree's root.
// It returns the trail to the first element that satisfies the predicate, or nil if no element
// does.
func (t Trail) Search(fits func(*etree.Element) bool) Trail {
	if len(t) == 0 {
		return nil
	}
	return search(slices.Clone(t), fits)
}

func search(t Trail, fits func(*etree.Element) bool) Trail {
	if fits(t.End()) {
		return t
	}
	for _, k := range t.End().Child {
		if c, ok := k.(*etree.Element); ok {
			if found := search(append(t, c), fits); found != nil {
				return found
			}
		}
	}
	return nil
}

// To returns the trail from root to e, or nil if e is not in the tree.
func To(root, e *etree.Element) Trail {
	return Trail{root}.Search(func(c *etree.Element) bool { return c == e })
}
