// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Books is an index of the IDs that a valid CIB defines and refers to. With this index, the next version of the
// CIB can be validated by checking only the elements that changed.
type Books struct {
	with string
	at   version
	ids  map[string]int // number of definitions of each ID
	refs map[string]int // number of references to each ID
}

// Open validates a CIB and returns its index, or the errors that [Validate] finds.
func Open(root *etree.Element) (*Books, []Fault) {
	if faults := Validate(root, nil); len(faults) > 0 {
		return nil, faults
	}
	b := &Books{with: document.Get(root, "validate-with"), ids: map[string]int{}, refs: map[string]int{}}
	if b.with != noValidation {
		b.at = version(slices.Index(schemaNames, b.with))
		d := b.delta()
		document.Compare(document.New(""), root, func(document.Trail, *etree.Element) {}, d.counter(+1))
		d.apply()
	}
	return b, nil
}

// Next reports whether the next version of the CIB is certain to be valid. If so, it also
// returns a function that updates the index to that version. If Next returns false, call
// [Validate] to find any errors.
func (b *Books) Next(old, next *etree.Element) (enter func(), ok bool) {
	if document.Get(next, "validate-with") != b.with {
		return nil, false
	}
	if b.with == noValidation {
		return func() {}, true
	}
	v := validator{root: next, ids: map[string]*etree.Element{}, v: b.at, most: 1}
	v.checkVersionNumbers(next)
	d := b.delta()
	gone, come := d.counter(-1), d.counter(+1)
	var before *etree.Element
	document.Compare(old, next, func(above document.Trail, e *etree.Element) {
		before = e
		gone(above, e)
	}, func(above document.Trail, e *etree.Element) {
		if !v.full() && !isInStatus(above, e) {
			v.above = above
			v.checkElement(changedChildren(before, e), func(*etree.Element) {})
			come(above, e)
		}
	})
	return d.apply, !v.full() && d.isConsistent()
}

// changedChildren returns a copy of a <resources> or <constraints> element, omitting the children that have not
// changed. Omitting children cannot make the copy invalid, because these two sections allow any number of children of
// each kind. If e is any other element, the function returns e itself.
func changedChildren(before, e *etree.Element) *etree.Element {
	if before.FullTag() != e.FullTag() || e.FullTag() != "resources" && e.FullTag() != "constraints" {
		return e
	}
	_, changed := document.Apart(before.Child, e.Child)
	return &etree.Element{Tag: e.Tag, Attr: e.Attr, Child: changed}
}

// Unique reports whether the schema guarantees that no other configuration element has the same tag and ID as e.
func (b *Books) Unique(e *etree.Element) bool {
	return b != nil && b.with != noValidation && document.ID(e) != "" && elements()[e.FullTag()].attrs["id"].kind == "id"
}

// delta holds pending changes to the counts in a Books index.
type delta struct {
	of        *Books
	ids, refs map[string]int
}

func (b *Books) delta() *delta { return &delta{b, map[string]int{}, map[string]int{}} }

// The counter method returns a callback that adjusts the count of each ID that an element defines or
// refers to. Pass +1 to get the callback for added elements, and -1 for removed ones.
func (d *delta) counter(by int) func(document.Trail, *etree.Element) {
	return func(above document.Trail, e *etree.Element) {
		if isInStatus(above, e) {
			return
		}
		def := elements()[e.FullTag()]
		for i := range e.Attr {
			switch rule := def.attrs[e.Attr[i].FullKey()]; {
			case rule.kind == "id":
				d.ids[e.Attr[i].Value] += by
			case rule.isReference(d.of.at):
				d.refs[e.Attr[i].Value] += by
			}
		}
	}
}

// isConsistent reports whether all IDs are unique and all references resolve once the
// pending changes are applied.
func (d *delta) isConsistent() bool {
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

func (d *delta) apply() {
	add(d.of.ids, d.ids)
	add(d.of.refs, d.refs)
}

func add(to, changes map[string]int) {
	for id, by := range changes {
		to[id] += by
		if to[id] == 0 {
			delete(to, id)
		}
	}
}
