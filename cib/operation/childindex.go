// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// maxLinearSearch is the largest number of children that is searched linearly, without an index.
const maxLinearSearch = 4

// A childIndex looks up an element's children without scanning them each time. It gives
// the same results as the find function.
type childIndex struct {
	byID  map[[2]string]*etree.Element    // maps each indexed tag and id to the first matching child
	byTag map[string]*etree.Element       // the first child with each tag, for lookups without an id
	byRef map[referenceKey]*etree.Element // the first reference with each key; nil if there are none
}

// indexChildren builds an index of the children of parent, in preparation for merging another element (the second
// argument) into parent. The merge looks up only the tags and ids of the other element's children, so the index covers
// only those.
func indexChildren(parent, wanted *etree.Element) *childIndex {
	m := &childIndex{byID: make(map[[2]string]*etree.Element, len(wanted.Child)), byTag: map[string]*etree.Element{}}
	for c := range document.Children(wanted, "") {
		if id, has := document.Lookup(c, "id"); has {
			m.byID[[2]string{c.Tag, id}] = nil
		} else {
			m.byTag[c.Tag] = nil
		}
	}
	for c := range document.Children(parent, "") {
		m.add(c)
	}
	return m
}

// add indexes a child that was appended to the parent.
func (m *childIndex) add(c *etree.Element) {
	if key, ok := referenceKeyOf(c); ok && m.byRef[key] == nil {
		if m.byRef == nil {
			m.byRef = map[referenceKey]*etree.Element{}
		}
		m.byRef[key] = c
	}
	if first, wanted := m.byTag[c.Tag]; wanted && first == nil {
		m.byTag[c.Tag] = c
	}
	if id, has := document.Lookup(c, "id"); has {
		if first, wanted := m.byID[[2]string{c.Tag, id}]; wanted && first == nil {
			m.byID[[2]string{c.Tag, id}] = c
		}
	}
}

func (m *childIndex) find(item *etree.Element) *etree.Element {
	id, has := document.Lookup(item, "id")
	if !has {
		return m.byTag[item.Tag]
	}
	return m.byID[[2]string{item.Tag, id}]
}

func (m *childIndex) findReference(item *etree.Element) *etree.Element {
	key, _ := referenceKeyOf(item)
	return m.byRef[key]
}
