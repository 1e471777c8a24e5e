// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"slices"

	"github.com/beevik/etree"
)

// maxPoolSize is the maximum number of elements in a pool. If a patchset needs more, they
// are allocated normally.
const maxPoolSize = 64

// A pool holds reusable elements for patchsets that are formatted and then discarded, because allocating
// the elements costs more than comparing the documents. A nil pool always allocates.
type pool struct {
	elements []*etree.Element
	lent     int
}

// add returns an element with the given tag and attributes. The argument attrs holds alternating attribute names
// and values. If parent is not nil, the element is appended to the parent's children.
func (s *pool) add(parent *etree.Element, tag string, attrs ...string) *etree.Element {
	e := s.next()
	e.Tag, e.Attr = tag, slices.Grow(e.Attr, len(attrs)/2)
	for i := 0; i+1 < len(attrs); i += 2 {
		e.Attr = append(e.Attr, etree.Attr{Key: attrs[i], Value: attrs[i+1]})
	}
	if parent != nil {
		parent.AddChild(e)
	}
	return e
}

func (s *pool) next() *etree.Element {
	if s == nil || s.lent == maxPoolSize {
		return new(etree.Element)
	}
	if s.lent == len(s.elements) {
		s.elements = append(s.elements, new(etree.Element))
	}
	s.lent++
	return s.elements[s.lent-1]
}

// reset returns all elements to the pool and clears them, so that they do not keep a document in memory.
func (s *pool) reset() {
	for _, e := range s.elements[:s.lent] {
		clear(e.Attr)
		clear(e.Child)
		*e = etree.Element{Attr: e.Attr[:0], Child: e.Child[:0]}
	}
	s.lent = 0
}
