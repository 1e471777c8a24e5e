// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Books know what a valid CIB defines and refers to, so that only what changes has to
// be checked in the next version of it.
type Books struct {
	with string
	at   version
	ids  map[string]int // how often each is defined
	refs map[string]int // how often each is referred to
}

// Open returns the books of a CIB, or what [Validate] finds wrong with it.
func Open(root *etree.Element) (*Books, []Fault) {
	if faults := Validate(root, nil); len(faults) > 0 {
		return nil, faults
	}
	b := &Books{with: document.Get(root, "validate-with"), ids: map[string]int{}, refs: map[string]int{}}
	if b.with != unchecked {
		b.at = version(slices.Index(names, b.with))
		d := b.entries()
		document.Compare(document.New(""), root, func(document.Trail, *etree.Element) {}, d.count(+1))
		d.enter()
	}
	return b, nil
}

// Next reports whether the next version of the CIB is certainly valid too; enter takes
// it into the books. Where it is not, [Validate] knows.
func (b *Books) Next(old, next *etree.Element) (enter func(), ok bool) {
	if document.Get(next, "validate-with") != b.with {
		return nil, false
	}
	if b.with == unchecked {
		return func() {}, true
	}
	v := validator{root: next, ids: map[string]*etree.Element{}, v: b.at, most: 1}
	v.numbers(next)
	d := b.entries()
	gone, come := d.count(-1), d.count(+1)
	var before *etree.Element
	document.Compare(old, next, func(above document.Trail, e *etree.Element) {
		before = e
		gone(above, e)
	}, func(above document.Trail, e *etree.Element) {
		if !v.full() && !ofStatus(above, e) {
			v.above = above
			v.single(news(before, e), func(*etree.Element) {})
			come(above, e)
		}
	})
	return d.enter, !v.full() && d.sound()
}

// news returns an element without the children that a valid one had before, where it is one
// of the long lists, which take any number of each kind.
func news(before, e *etree.Element) *etree.Element {
	if before.FullTag() != e.FullTag() || e.FullTag() != "resources" && e.FullTag() != "constraints" {
		return e
	}
	_, changed := document.Apart(before.Child, e.Child)
	return &etree.Element{Tag: e.Tag, Attr: e.Attr, Child: changed}
}

// Unique reports whether no two elements of the configuration have the tag and the id of e.
func (b *Books) Unique(e *etree.Element) bool {
	return b != nil && b.with != unchecked && document.ID(e) != "" && elements()[e.FullTag()].attrs["id"].kind == "id"
}

// entries are changes of the books.
type entries struct {
	of        *Books
	ids, refs map[string]int
}

func (b *Books) entries() *entries { return &entries{b, map[string]int{}, map[string]int{}} }

// count returns a function that counts what an element defines and refers to.
func (d *entries) count(by int) func(document.Trail, *etree.Element) {
	return func(above document.Trail, e *etree.Element) {
		if ofStatus(above, e) {
			return
		}
		def := elements()[e.FullTag()]
		for i := range e.Attr {
			switch rule := def.attrs[e.Attr[i].FullKey()]; {
			case rule.kind == "id":
				d.ids[e.Attr[i].Value] += by
			case rule.refers(d.of.at):
				d.refs[e.Attr[i].Value] += by
			}
		}
	}
}

// sound reports whether each id stays unique and each reference has its id.
func (d *entries) sound() bool {
	for id, by := range d.ids {
		n := d.of.ids[id] + by
		if n > 1 || n < 1 && d.of.refs[id]+d.refs[id] > 0 {
			return false
		}
	}
	for id, by := range d.refs {
		if by > 0 && d.of.ids[id]+d.ids[id] < 1 {
			return false
		}
	}
	return true
}

func (d *entries) enter() {
	add(d.of.ids, d.ids)
	add(d.of.refs, d.refs)
}

func add(to, changes map[string]int) {
	for id, by := range changes {
		if to[id] += by; to[id] == 0 {
			delete(to, id)
		}
	}
}
