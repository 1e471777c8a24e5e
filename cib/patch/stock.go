// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"slices"

	"github.com/beevik/etree"
)

// maxStock bounds the elements of a stock; a larger patchset gets new ones for the rest.
const maxStock = 64

// A stock lends elements to patchsets that are only written out. Allocating new ones
// costs more than comparing the documents. A nil stock gives new ones to keep.
type stock struct {
	elements []*etree.Element
	lent     int
}

// add returns an element with attributes given as name, value, …, as the last child of
// parent unless that is nil.
func (s *stock) add(parent *etree.Element, tag string, attrs ...string) *etree.Element {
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

func (s *stock) next() *etree.Element {
	if s == nil || s.lent == maxStock {
		return new(etree.Element)
	}
	if s.lent == len(s.elements) {
		s.elements = append(s.elements, new(etree.Element))
	}
	s.lent++
	return s.elements[s.lent-1]
}

// takeBack empties what was lent, so that no document is kept alive by it.
func (s *stock) takeBack() {
	for _, e := range s.elements[:s.lent] {
		clear(e.Attr)
		clear(e.Child)
		*e = etree.Element{Attr: e.Attr[:0], Child: e.Child[:0]}
	}
	s.lent = 0
}
