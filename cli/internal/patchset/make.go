// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Make returns the patchset that turns the first document into the second, or nil if they
// are equal. The order of attributes counts as a difference unless anyOrder is set.
func Make(a, b *etree.Element, anyOrder bool) *etree.Element {
	m := maker{anyOrder: anyOrder, modified: map[*etree.Element]*etree.Element{}, state: map[etree.Token]state{}}
	m.compare(a, b, appendStep("", b))
	m.emit(b, appendStep("", b))
	if len(m.deletes)+len(m.others) == 0 {
		return nil
	}
	diff := document.New("diff", "format", "2")
	version := document.Add(diff, "version")
	for _, end := range []struct {
		name string
		root *etree.Element
	}{{"source", a}, {"target", b}} {
		e := document.Add(version, end.name)
		for _, name := range versionNames {
			v, ok := document.Lookup(end.root, name)
			if !ok {
				v = "1"
			}
			document.Set(e, name, v)
		}
	}
	for _, change := range slices.Concat(m.deletes, m.others) {
		diff.AddChild(change)
	}
	return diff
}

var versionNames = []string{"admin_epoch", "epoch", "num_updates"}

// A state records whether an element or comment in the new document was created, moved or left in
// place.
type state int

const (
	stayed state = iota
	moved
	created
)

type maker struct {
	anyOrder        bool
	deletes, others []*etree.Element
	// The field "modified" has an entry for each element whose attributes have changed. The value is the <change>
	// element that describes the change.
	modified map[*etree.Element]*etree.Element
	state    map[etree.Token]state
}

func appendStep(path string, t etree.Token) string {
	e, ok := t.(*etree.Element)
	if !ok {
		return path + "/comment"
	}
	path += "/" + e.FullTag()
	if id, ok := document.Lookup(e, "id"); ok {
		path += "[@id='" + id + "']"
	}
	return path
}

// An item is one attribute or child of an element. If skip is set, the item is ignored when
// computing the positions of the items after it.
type item[T any] struct {
	it   T
	skip bool
}

func position[T any](list []item[T], i int) int {
	n := 0
	for _, x := range list[:i] {
		if !x.skip {
			n++
		}
	}
	return n
}

// detectMove reports whether an item has changed its position between the old list and the new list. The item has index
// i in the old list and index j in the new list. If the item has moved, detectMove sets the item's skip flag, but only
// in the list in which the item has the later position. Later comparisons then ignore the item. Without the flag, the
// item's siblings would appear to have moved too.
func detectMove[O, N any](old []item[O], i int, now []item[N], j int) bool {
	from, to := position(old, i), position(now, j)
	if from > to {
		old[i].skip = true
	} else if from < to {
		now[j].skip = true
	}
	return from != to
}

// childTokens returns an element's child elements and comments. Other XML nodes are
// not significant in a CIB.
func childTokens(e *etree.Element) []item[etree.Token] {
	var out []item[etree.Token]
	for _, t := range e.Child {
		switch t.(type) {
		case *etree.Element, *etree.Comment:
			out = append(out, item[etree.Token]{it: t})
		}
	}
	return out
}

// compare records the differences between two versions of an element, including the differences in its
// descendants. Deletions are added to the list of changes immediately. All other changes are added later, by the
// emit method.
func (m *maker) compare(a, b *etree.Element, path string) {
	if change := m.attributeChange(a, b, path); change != nil {
		m.modified[b] = change
	}
	old, now := childTokens(a), childTokens(b)
	partner, back := matchChildren(old, now)
	if !slices.EqualFunc(old, now, func(a, b item[etree.Token]) bool { return name(a.it, 0) == name(b.it, 0) }) {
		unmatchRepeatedReferences(old, partner, back)
	}
	for i := range old {
		t := old[i].it
		if partner[i] < 0 {
			change := newChange("delete", appendStep(path, t), t)
			if _, ok := t.(*etree.Comment); ok {
				document.Set(change, "position", strconv.Itoa(position(old, i)))
			}
			m.deletes = append(m.deletes, change)
			old[i].skip = true
		} else if e, ok := t.(*etree.Element); ok {
			//nolint:forcetypeassert // matchChildren matches an element only with an element
			m.compare(e, now[partner[i]].it.(*etree.Element), appendStep(path, e))
		}
	}
	for j := range now {
		switch {
		case back[j] < 0:
			m.state[now[j].it] = created
			now[j].skip = true
		case detectMove(old, back[j], now, j):
			m.state[now[j].it] = moved
		}
	}
}

// matchChildren pairs the old children of an element with its new children. The first result gives the new index of
// each old child, and the second gives the old index of each new child. An index of -1 means that there is no match. An
// ordinary element is matched by its tag and ID. An element with an id-ref is matched by its tag and the target of the
// reference. A comment is matched by its position and text.
func matchChildren(old, now []item[etree.Token]) (partner, back []int) {
	free := map[string][]int{}
	back = make([]int, len(now))
	for j, n := range now {
		back[j] = -1
		free[name(n.it, j)] = append(free[name(n.it, j)], j)
	}
	partner = make([]int, len(old))
	for i, o := range old {
		partner[i] = -1
		key := name(o.it, i)
		if queue := free[key]; len(queue) > 0 {
			partner[i], back[queue[0]], free[key] = queue[0], i, queue[1:]
		}
	}
	return partner, back
}

func name(t etree.Token, i int) string {
	if c, ok := t.(*etree.Comment); ok {
		return strconv.Itoa(i) + "\x00" + strings.ToLower(c.Data)
	}
	if e, ok := t.(*etree.Element); ok && isReference(e) {
		return appendStep("", e) + referenceKey(e)
	}
	return appendStep("", t)
}

// attributeChange returns the change to an element's attributes, or nil if there is none.
func (m *maker) attributeChange(a, b *etree.Element, path string) *etree.Element {
	old, now := make([]item[etree.Attr], len(a.Attr)), make([]item[etree.Attr], len(b.Attr))
	set := make([]bool, len(now))
	for j, attr := range b.Attr {
		now[j].it = attr
		_, had := document.Lookup(a, attr.FullKey())
		set[j] = !had
	}
	var unset []string
	for i, attr := range a.Attr {
		old[i].it = attr
		j := slices.IndexFunc(b.Attr, func(n etree.Attr) bool { return n.FullKey() == attr.FullKey() })
		switch {
		case j < 0:
			unset = append(unset, attr.FullKey())
		case b.Attr[j].Value != attr.Value:
			set[j] = true
		case !m.anyOrder && detectMove(old, i, now, j):
			set[j] = true
		}
	}
	if len(unset) == 0 && !slices.Contains(set, true) {
		return nil
	}
	change := newChange("modify", path, a)
	list := document.Add(change, "change-list")
	for j, attr := range b.Attr {
		if set[j] {
			document.Add(list, "change-attr", "name", attr.FullKey(), "operation", "set", "value", attr.Value)
		}
	}
	for _, name := range unset {
		document.Add(list, "change-attr", "name", name, "operation", "unset")
	}
	document.Add(change, "change-result").AddChild(&etree.Element{Space: b.Space, Tag: b.Tag, Attr: slices.Clone(b.Attr)})
	return change
}

// emit adds the changes that affect e and its descendants to the patchset, in document order.
func (m *maker) emit(e *etree.Element, path string) {
	if change := m.modified[e]; change != nil {
		m.others = append(m.others, change)
	}
	for i, n := range childTokens(e) {
		if m.state[n.it] == created {
			change := document.New("change", "operation", "create", "path", path, "position", strconv.Itoa(i))
			change.AddChild(cloneToken(n.it))
			m.others = append(m.others, change)
			continue
		}
		if child, ok := n.it.(*etree.Element); ok {
			m.emit(child, appendStep(path, child))
		}
		if m.state[n.it] == moved {
			change := newChange("move", appendStep(path, n.it), n.it)
			document.Set(change, "position", strconv.Itoa(i))
			m.others = append(m.others, change)
		}
	}
}

func cloneToken(t etree.Token) etree.Token {
	if c, ok := t.(*etree.Comment); ok {
		return etree.NewComment(c.Data)
	}
	return document.Clone(t.(*etree.Element)) //nolint:forcetypeassert // childTokens returns only elements and comments
}
