// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

const (
	maxUncachedList = 32  // child lists up to this length are scanned instead of cached
	maxLists        = 256 // maximum number of child lists that a Series caches
	usualDepth      = 8
)

// A Series creates patchsets between successive immutable versions of a document. A path
// to an element needs an index if a sibling has the same id, and checking for that
// normally requires a scan of all siblings. A Series avoids the scan by remembering which
// long lists of children have unique ids. The zero value is ready to use.
type Series struct {
	lists map[string][2]*etree.Element // the latest two versions of each cached list of children, keyed by path
	pool  pool
	stack [usualDepth]place // reused as the stack of each diffBuilder
}

// Format returns the patchset from a to b, formatted like [document.Format], or nil if the documents are equal.
func (s *Series) Format(a, b *etree.Element) []byte {
	defer s.pool.reset()
	if diff := s.makeFrom(&s.pool, a, b); diff != nil {
		return document.Format(diff)
	}
	return nil
}

// AppendCompact appends the patchset from a to b as a single line. It appends nothing if
// the documents are equal.
func (s *Series) AppendCompact(text []byte, a, b *etree.Element) []byte {
	defer s.pool.reset()
	if diff := s.makeFrom(&s.pool, a, b); diff != nil {
		return document.AppendCompact(text, diff)
	}
	return text
}

// hasUniqueIDs reports whether the children of an element have unique ids. It checks two versions of the element, a and
// b. If inPlace is true, the caller knows that the children have the same ids in both versions, so only the first
// version is checked.
func (s *Series) hasUniqueIDs(path string, a, b *etree.Element, inPlace bool) bool {
	known := s.lists[path]
	if !slices.Contains(known[:], a) && hasRepeatedID(a.Child, a.Child) {
		return false
	}
	if !inPlace && !slices.Contains(known[:], b) {
		if _, changed := document.Apart(a.Child, b.Child); hasRepeatedID(changed, b.Child) {
			return false
		}
	}
	if s.lists == nil || len(s.lists) >= maxLists {
		s.lists = map[string][2]*etree.Element{}
	}
	s.lists[path] = [2]*etree.Element{a, b}
	return true
}

// hasRepeatedID reports whether an id from the first list of children occurs more than once in the
// second list.
func hasRepeatedID(some, all []etree.Token) bool {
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
