// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"slices"

	"github.com/beevik/etree"
)

// A Draft makes the next version of a document that others go on reading. It copies
// the elements that change and those above them; both versions share the rest.
//
// An element that is shared cannot know its parent, so Parent and Index of etree, and
// [Path], do not work on what comes of a draft. A [Trail] has the way to an element,
// and a [Clone] is a tree that knows it again.
type Draft struct {
	root   *etree.Element
	copies map[*etree.Element]*etree.Element // of elements of the document before, and of themselves
}

// NewDraft begins a draft.
func NewDraft(root *etree.Element) *Draft {
	d := &Draft{copies: map[*etree.Element]*etree.Element{}}
	d.root = d.copied(root)
	return d
}

// Root returns the root of the new version. Its attributes may be changed.
func (d *Draft) Root() *etree.Element { return d.root }

// Edit returns the element at the end of a trail for a change of its attributes and of
// its list of children. The trail may be one of the document before; it is one of the
// new version afterwards. Children come and go by [Append] and [Remove], or by an
// assignment to their place.
func (d *Draft) Edit(t Trail) *etree.Element {
	for i, e := range t {
		if c := d.copies[e]; c != nil {
			t[i] = c
			continue
		}
		c := d.copied(e)
		if at := slices.IndexFunc(t[i-1].Child, func(k etree.Token) bool { return Shared(e, k) }); at >= 0 {
			t[i-1].Child[at] = c
		}
		t[i] = c
	}
	return t.End()
}

// Now returns what an element of the document before is in the new version.
func (d *Draft) Now(e *etree.Element) *etree.Element {
	if c := d.copies[e]; c != nil {
		return c
	}
	return e
}

func (d *Draft) copied(e *etree.Element) *etree.Element {
	c := &etree.Element{Space: e.Space, Tag: e.Tag, Attr: slices.Clone(e.Attr), Child: slices.Clone(e.Child)}
	d.copies[e], d.copies[c] = c, c
	return c
}

// Append puts a child behind the others, and leaves it where else it may be.
func Append(parent *etree.Element, child etree.Token) {
	parent.Child = append(parent.Child, child)
}

// Remove takes a child out of the list of its parent and tells whether it was there.
func Remove(parent *etree.Element, child etree.Token) bool {
	at := slices.Index(parent.Child, child)
	if at >= 0 {
		parent.Child = slices.Delete(parent.Child, at, at+1)
	}
	return at >= 0
}

// A Trail leads from the root of a document down to one of its elements.
type Trail []*etree.Element

// End returns the element that the trail leads to, nil for an empty one.
func (t Trail) End() *etree.Element {
	if len(t) == 0 {
		return nil
	}
	return t[len(t)-1]
}

// Down returns the trail to a child.
func (t Trail) Down(child *etree.Element) Trail { return append(slices.Clip(t), child) }

// Path returns the place as [Path] does.
func (t Trail) Path() string {
	b := make([]byte, 0, 64)
	for _, e := range t {
		b = appendStep(b, e)
	}
	return string(b)
}

// Search returns the trail to the first element that fits, in document order from the
// end of a trail on, or nil.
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

// To returns the trail to an element of the document with the root, or nil.
func To(root, e *etree.Element) Trail {
	return Trail{root}.Search(func(c *etree.Element) bool { return c == e })
}
