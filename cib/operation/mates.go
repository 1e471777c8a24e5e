// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// few children are looked for one by one.
const few = 4

// mates finds children of one element as find does, without a look at all of them each
// time.
type mates struct {
	byID  map[[2]string]*etree.Element // the first of each tag and id that will be asked for
	byTag map[string]*etree.Element    // the first of each tag that will be asked for without one
}

// matesIn prepares to find the children of wanted.
func matesIn(parent, wanted *etree.Element) *mates {
	m := &mates{byID: make(map[[2]string]*etree.Element, len(wanted.Child)), byTag: map[string]*etree.Element{}}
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

// add notes one more child, which is behind the others.
func (m *mates) add(c *etree.Element) {
	if first, wanted := m.byTag[c.Tag]; wanted && first == nil {
		m.byTag[c.Tag] = c
	}
	if id, has := document.Lookup(c, "id"); has {
		if first, wanted := m.byID[[2]string{c.Tag, id}]; wanted && first == nil {
			m.byID[[2]string{c.Tag, id}] = c
		}
	}
}

func (m *mates) find(item *etree.Element) *etree.Element {
	id, has := document.Lookup(item, "id")
	if !has {
		return m.byTag[item.Tag]
	}
	return m.byID[[2]string{item.Tag, id}]
}
