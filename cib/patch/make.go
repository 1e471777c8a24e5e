// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Make gives the patchset that turns a into b, with the versions of both, or
// nil where the documents are equal. Neither is changed. What the documents share, as
// two versions made by a [document.Draft] do, is not looked at.
func Make(a, b *etree.Element) *etree.Element { return new(Series).Make(a, b) }

// Make does what the function [Make] does.
func (s *Series) Make(a, b *etree.Element) *etree.Element { return s.makeFrom(nil, a, b) }

func (s *Series) makeFrom(from *stock, a, b *etree.Element) *etree.Element {
	m := maker{series: s, stock: from, way: s.way[:0]}
	defer clear(s.way[:])
	if a.Tag != b.Tag || a.Space != b.Space || whole(a, b) {
		m.create(0, b)
	} else {
		m.down([]etree.Token{a}, a)
		m.element(a, b)
	}
	if len(m.changes) == 0 {
		return nil
	}
	if document.ID(a) == document.ID(b) { // else the paths differ before and after
		m.deletesFirst()
	}
	diff := m.stock.add(nil, "diff", "format", "2")
	version := m.stock.add(diff, "version")
	m.addVersion(version, "source", a)
	m.addVersion(version, "target", b)
	for _, change := range m.changes {
		diff.AddChild(change)
	}
	return diff
}

// WithoutVersions removes the versions from a patchset, so that it may be
// applied to any document that has the places that it names.
func WithoutVersions(diff *etree.Element) {
	if v := document.Child(diff, "version"); v != nil {
		diff.RemoveChildAt(v.Index())
	}
}

func (m *maker) addVersion(parent *etree.Element, tag string, root *etree.Element) {
	admin, epoch, updates := document.Versions(root)
	m.stock.add(parent, tag,
		"admin_epoch", strconv.FormatUint(admin, 10),
		"epoch", strconv.FormatUint(epoch, 10),
		"num_updates", strconv.FormatUint(updates, 10))
}

// maker turns the one document into the other step by step, in lists of children of
// its own, and notes each step. What it notes is therefore right at the time when it
// will be applied.
type maker struct {
	series  *Series
	stock   *stock
	changes []*etree.Element
	deletes bool    // are among them
	way     []place // from the root to the element at hand
}

func (m *maker) down(siblings []etree.Token, e *etree.Element) {
	m.way = append(m.way, m.place(siblings, e))
}

// place returns the place of a child of the element at hand.
func (m *maker) place(siblings []etree.Token, e *etree.Element) place {
	if _, named := document.Lookup(e, "id"); named && len(m.way) > 0 && m.way[len(m.way)-1].distinct {
		siblings = nil // none is like it
	}
	return place{siblings: siblings, e: e, as: e}
}

func (m *maker) up() { m.way = m.way[:len(m.way)-1] }

// path gives the path of the element at hand: tags from the root, with the id where
// there is one, and a number where siblings are alike.
func (m *maker) path() string {
	path := ""
	for i := range m.way {
		if p := &m.way[i]; p.path == "" {
			p.path = path + "/" + p.step()
		}
		path = m.way[i].path
	}
	return path
}

func (m *maker) note(operation, path string) *etree.Element {
	change := m.stock.add(nil, "change", "operation", operation, "path", path)
	m.changes, m.deletes = append(m.changes, change), m.deletes || operation == "delete"
	return change
}

// element compares the element at hand, which is w, with what it is to be.
func (m *maker) element(w, b *etree.Element) {
	if w == b {
		return
	}
	if !document.SameAttrs(w, b) {
		m.modify(w, b)
	}
	if len(w.Child) == 0 && len(b.Child) == 0 {
		return
	}
	was, is := document.Apart(w.Child, b.Child)
	if len(was)+len(is) == 0 {
		return
	}
	inPlace := aligned(was, is)
	if len(w.Child) > few {
		m.way[len(m.way)-1].distinct = m.series.distinct(m.path(), w, b, inPlace)
	}
	if inPlace {
		for i, t := range is {
			if e, ok := t.(*etree.Element); ok && !document.Shared(t, was[i]) {
				m.child(w.Child, was[i].(*etree.Element), e) //nolint:forcetypeassert // aligned compared the kinds
			}
		}
		return
	}
	m.children(w, b)
}

func (m *maker) child(siblings []etree.Token, w, b *etree.Element) {
	m.down(siblings, w)
	m.element(w, b)
	m.up()
}

// children makes one list of children of the other. What both begin and end with is
// left alone.
func (m *maker) children(w, b *etree.Element) {
	same, most := 0, min(len(w.Child), len(b.Child))
	for same < most && document.Shared(w.Child[same], b.Child[same]) {
		same++
	}
	tail := 0
	for tail < most-same && document.Shared(w.Child[len(w.Child)-1-tail], b.Child[len(b.Child)-1-tail]) {
		tail++
	}
	wanted := b.Child[same : len(b.Child)-tail]
	now := slices.Clone(w.Child)
	partner := m.pair(&now, same, tail, wanted)
	stay := steady(now[same:len(now)-tail], partner)
	for i, t := range wanted {
		mate := partner[i]
		switch {
		case mate == nil:
			at := m.behind(now, same, partner, i)
			m.create(at, t)
			now, partner[i] = slices.Insert(now, at, t), t
			continue
		case !stay[i]:
			now = m.move(now, m.behind(now, same, partner, i), mate)
		}
		if e, ok := mate.(*etree.Element); ok {
			m.child(now, e, t.(*etree.Element)) //nolint:forcetypeassert // pair joins like with like
		}
	}
}

// behind returns the index behind the predecessor of the i-th child that is wanted.
func (m *maker) behind(now []etree.Token, first int, partner []etree.Token, i int) int {
	if i == 0 {
		return first
	}
	from := first + i - 1 // those before it are in their places
	return from + slices.Index(now[from:], partner[i-1]) + 1
}

// deletesFirst puts the deletions before all other changes, where Pacemaker has them.
// Within a parent they are noted first anyway, so that they change no place that
// others name, unless a place is a number among things that are alike: then all
// changes stay in their order.
func (m *maker) deletesFirst() {
	if !m.deletes {
		return
	}
	var deletes, others []*etree.Element
	for _, change := range m.changes {
		path := document.Get(change, "path")
		isDelete := document.Get(change, "operation") == "delete"
		if numbered(path) || isDelete && document.Get(change, "position") != "" {
			return
		}
		if isDelete {
			deletes = append(deletes, change)
		} else {
			others = append(others, change)
		}
	}
	m.changes = append(deletes, others...)
}

// numbered reports whether a path may have a step like tag[2].
func numbered(path string) bool {
	for {
		_, after, ok := strings.Cut(path, "[")
		if !ok {
			return false
		}
		if after != "" && after[0] >= '0' && after[0] <= '9' {
			return true
		}
		path = after
	}
}

// key is what must be equal for two children to be the same thing.
type key struct {
	kind    byte
	tag, id string
	named   bool
}

func keyOf(t etree.Token) key {
	switch t := t.(type) {
	case *etree.Element:
		id, named := document.Lookup(t, "id")
		return key{'e', t.FullTag(), id, named}
	case *etree.Comment:
		return key{kind: 'c', id: t.Data}
	case *etree.CharData:
		return key{kind: 't', id: t.Data}
	}
	return key{}
}

// aligned tells whether the children are the same things in the same order,
// which is so nearly everywhere.
func aligned(was, is []etree.Token) bool {
	if len(was) != len(is) {
		return false
	}
	for i, t := range is {
		if document.Shared(t, was[i]) {
			continue
		}
		if keyOf(t) != keyOf(was[i]) {
			return false
		}
		if e, ok := t.(*etree.Element); ok && whole(was[i].(*etree.Element), e) { //nolint:forcetypeassert // same kind
			return false
		}
	}
	return true
}

// pair finds for each child that is wanted its partner among those that are there now
// between the first and the last ones, and deletes what has none.
func (m *maker) pair(now *[]etree.Token, first, tail int, wanted []etree.Token) []etree.Token {
	free := map[key][]etree.Token{}
	there := slices.Clone((*now)[first : len(*now)-tail])
	for _, t := range there {
		k := keyOf(t)
		free[k] = append(free[k], t)
	}
	partner := make([]etree.Token, len(wanted))
	for i, t := range wanted {
		k := keyOf(t)
		queue := free[k]
		if len(queue) == 0 {
			continue
		}
		free[k] = queue[1:]
		if e, ok := t.(*etree.Element); ok && whole(queue[0].(*etree.Element), e) { //nolint:forcetypeassert // same kind
			*now = m.remove(*now, queue[0])
			continue
		}
		partner[i] = queue[0]
	}
	for _, t := range there {
		if queue := free[keyOf(t)]; slices.Contains(queue, t) {
			*now = m.remove(*now, t)
		}
	}
	return partner
}

// whole reports whether one element is deleted and the other created, because what is
// between them has no words in the format or too many.
func whole(a, b *etree.Element) bool { return mixed(a, b) || crowded(a, b) }

// mixed tells whether the elements differ and one of them has text, for which
// the format has no words.
func mixed(a, b *etree.Element) bool {
	return (text(a) || text(b)) && !document.Equal(a, b)
}

func text(e *etree.Element) bool {
	for _, t := range e.Child {
		if _, ok := t.(*etree.CharData); ok {
			return true
		}
	}
	return false
}

// steady chooses the partners that need not move: a longest sequence of them
// that is in the right order already.
func steady(now, partner []etree.Token) []bool {
	at := make(map[etree.Token]int, len(now))
	for i, t := range now {
		at[t] = i
	}
	stay := make([]bool, len(partner))
	var tails []int // tails[n] ends the best sequence of length n+1
	before := make([]int, len(partner))
	for i, p := range partner {
		if p == nil {
			continue
		}
		n := sort.Search(len(tails), func(n int) bool { return at[partner[tails[n]]] >= at[p] })
		before[i] = -1
		if n > 0 {
			before[i] = tails[n-1]
		}
		if n == len(tails) {
			tails = append(tails, i)
		} else {
			tails[n] = i
		}
	}
	if len(tails) > 0 {
		for i := tails[len(tails)-1]; i >= 0; i = before[i] {
			stay[i] = true
		}
	}
	return stay
}

func (m *maker) modify(w, b *etree.Element) {
	change := m.note("modify", m.path())
	list := m.stock.add(change, "change-list")
	for i, a := range b.Attr {
		if v, ok := lookup(w, a, i); !ok || v != a.Value {
			m.stock.add(list, "change-attr", "name", a.FullKey(), "operation", "set", "value", a.Value)
		}
	}
	for i, a := range w.Attr {
		if _, ok := lookup(b, a, i); !ok {
			m.stock.add(list, "change-attr", "name", a.FullKey(), "operation", "unset")
		}
	}
	result := m.stock.add(m.stock.add(change, "change-result"), b.Tag)
	result.Space, result.Attr = b.Space, append(result.Attr, b.Attr...)
	p := &m.way[len(m.way)-1]
	p.as, p.path = b, ""
}

// lookup returns the value that an element has for an attribute, most likely at an index.
func lookup(e *etree.Element, a etree.Attr, likely int) (string, bool) {
	for n := range e.Attr {
		if i := (likely + n) % len(e.Attr); e.Attr[i].Key == a.Key && e.Attr[i].Space == a.Space {
			return e.Attr[i].Value, true
		}
	}
	return "", false
}

func (m *maker) create(at int, t etree.Token) {
	path := ""
	if len(m.way) > 0 {
		path = m.path()
	}
	change := m.note("create", path)
	document.Set(change, "position", strconv.Itoa(at))
	if c := document.CloneToken(t, document.Clone); c != nil {
		change.AddChild(c)
	}
}

// move notes and does a move behind the predecessor, which stands at at-1 now.
// The position counts without the mover itself.
func (m *maker) move(now []etree.Token, at int, mate etree.Token) []etree.Token {
	from := slices.Index(now, mate)
	if from < at {
		at--
	}
	switch t := mate.(type) {
	case *etree.Element:
		document.Set(m.note("move", m.path()+"/"+m.place(now, t).step()), "position", strconv.Itoa(at))
	case *etree.Comment:
		// The format cannot move a comment: it goes and comes again.
		m.noteComment(from)
		m.create(at, t)
	}
	return slices.Insert(slices.Delete(now, from, from+1), at, mate)
}

func (m *maker) remove(now []etree.Token, t etree.Token) []etree.Token {
	at := slices.Index(now, t)
	if e, ok := t.(*etree.Element); ok {
		m.note("delete", m.path()+"/"+m.place(now, e).step())
	} else {
		m.noteComment(at)
	}
	return slices.Delete(now, at, at+1)
}

func (m *maker) noteComment(at int) {
	document.Set(m.note("delete", m.path()+"/comment"), "position", strconv.Itoa(at))
}
