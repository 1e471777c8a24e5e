// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

const (
	few        = 32  // siblings are simply looked at
	maxLists   = 256 // that a series remembers
	usualDepth = 8
)

// A Series makes patchsets between versions of a document that are never changed in place.
// A path has to say where siblings are alike; a series remembers of long lists that none
// are, so that a change in one costs no look at the others. The zero value is ready.
type Series struct {
	lists map[string][2]*etree.Element // by path, the latest two versions
	stock stock
	way   [usualDepth]place // memory for a maker
}

// Format returns the patchset from a to b as [document.Format] writes it, nil for none.
func (s *Series) Format(a, b *etree.Element) []byte {
	defer s.stock.takeBack()
	if diff := s.makeFrom(&s.stock, a, b); diff != nil {
		return document.Format(diff)
	}
	return nil
}

// AppendCompact appends the patchset from a to b on one line, if there is one.
func (s *Series) AppendCompact(text []byte, a, b *etree.Element) []byte {
	defer s.stock.takeBack()
	if diff := s.makeFrom(&s.stock, a, b); diff != nil {
		return document.AppendCompact(text, diff)
	}
	return text
}

// distinct reports whether in neither version of an element two children have the same id.
// Both have the same ids where inPlace is set.
func (s *Series) distinct(path string, a, b *etree.Element, inPlace bool) bool {
	known := s.lists[path]
	if !slices.Contains(known[:], a) && repeats(a.Child, a.Child) {
		return false
	}
	if !inPlace && !slices.Contains(known[:], b) {
		if _, changed := document.Apart(a.Child, b.Child); repeats(changed, b.Child) {
			return false
		}
	}
	if s.lists == nil || len(s.lists) >= maxLists {
		s.lists = map[string][2]*etree.Element{}
	}
	s.lists[path] = [2]*etree.Element{a, b}
	return true
}

// repeats reports whether the id of one of some children stands twice among all.
func repeats(some, all []etree.Token) bool {
	seen := make(map[string]int, len(some))
	for _, t := range some {
		if k := keyOf(t); k.named {
			seen[k.id] = 1
		}
	}
	for _, t := range all {
		e, _ := t.(*etree.Element)
		if id, named := document.Lookup(e, "id"); named && seen[id] > 0 {
			if seen[id]++; seen[id] > 2 {
				return true
			}
		}
	}
	return false
}
