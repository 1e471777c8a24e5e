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

// Make returns the patchset that turns document a into document b. The patchset includes the version numbers of both
// documents. Make returns nil if the documents are equal. It modifies neither document. Subtrees that the documents
// share (see [document.Draft]) are skipped.
func Make(a, b *etree.Element) *etree.Element { return new(Series).Make(a, b) }

// The Make method is like the function [Make], but uses the information that the Series has cached.
func (s *Series) Make(a, b *etree.Element) *etree.Element { return s.makeFrom(nil, a, b) }

func (s *Series) makeFrom(from *pool, a, b *etree.Element) *etree.Element {
	m := diffBuilder{series: s, pool: from, stack: s.stack[:0]}
	defer clear(s.stack[:])
	if a.Tag != b.Tag || a.Space != b.Space || mustRecreate(a, b) {
		m.create(0, b)
	} else {
		m.push([]etree.Token{a}, a)
		m.diffElement(a, b)
	}
	if len(m.changes) == 0 {
		return nil
	}
	// Reorder the changes only if the root keeps its id. A new root id alters the path of every later change, so the
	// order of the changes then matters.
	if document.ID(a) == document.ID(b) {
		m.moveDeletesFirst()
	}
	diff := m.pool.add(nil, "diff", "format", "2")
	version := m.pool.add(diff, "version")
	m.addVersion(version, "source", a)
	m.addVersion(version, "target", b)
	for _, change := range m.changes {
		diff.AddChild(change)
	}
	return diff
}

// WithoutVersions removes the source and target versions from a patchset. The patchset can then be applied to a
// document of any version, as long as the document contains the elements that the patchset refers to.
func WithoutVersions(diff *etree.Element) {
	if v := document.Child(diff, "version"); v != nil {
		diff.RemoveChildAt(v.Index())
	}
}

// IgnoreStatusVersion modifies a patchset so that it stays valid when the status section
// changes, but becomes invalid when the configuration changes. It removes the patchset's
// source and target versions, and stores the admin_epoch and epoch of root in their place.
// Only [CheckEpochs] checks these two numbers; [Apply] ignores them.
func IgnoreStatusVersion(diff, root *etree.Element) {
	WithoutVersions(diff)
	admin, epoch, _ := document.Versions(root)
	version := document.New("version")
	document.Add(version, "epochs", "admin_epoch", strconv.FormatUint(admin, 10), "epoch", strconv.FormatUint(epoch, 10))
	diff.InsertChildAt(0, version)
}

func (m *diffBuilder) addVersion(parent *etree.Element, tag string, root *etree.Element) {
	admin, epoch, updates := document.Versions(root)
	m.pool.add(parent, tag,
		"admin_epoch", strconv.FormatUint(admin, 10),
		"epoch", strconv.FormatUint(epoch, 10),
		"num_updates", strconv.FormatUint(updates, 10))
}

// A diffBuilder records the steps that transform one document into another. It also applies
// each step to its own copies of the child lists. That way, every recorded path and position
// refers to the document as the preceding steps left it.
type diffBuilder struct {
	series  *Series
	pool    *pool
	changes []*etree.Element
	deletes bool    // at least one recorded change is a deletion
	stack   []place // path from the root to the current element
}

func (m *diffBuilder) push(siblings []etree.Token, e *etree.Element) {
	m.stack = append(m.stack, m.locate(siblings, e))
}

// locate returns the location of a child of the current element.
func (m *diffBuilder) locate(siblings []etree.Token, e *etree.Element) place {
	if _, named := document.Lookup(e, "id"); named && len(m.stack) > 0 && m.stack[len(m.stack)-1].distinct {
		siblings = nil // the id is unique, so the siblings need not be scanned
	}
	return place{siblings: siblings, e: e, current: e}
}

func (m *diffBuilder) pop() { m.stack = m.stack[:len(m.stack)-1] }

// path returns the path of the current element. Each component has the element's tag and
// id, and also an index if the tag and id are ambiguous.
func (m *diffBuilder) path() string {
	path := ""
	for i := range m.stack {
		if p := &m.stack[i]; p.path == "" {
			p.path = path + "/" + p.step()
		}
		path = m.stack[i].path
	}
	return path
}

func (m *diffBuilder) addChange(operation, path string) *etree.Element {
	change := m.pool.add(nil, "change", "operation", operation, "path", path)
	m.changes, m.deletes = append(m.changes, change), m.deletes || operation == "delete"
	return change
}

// diffElement records the changes that turn w, the old version of an element, into b, the new
// version.
func (m *diffBuilder) diffElement(w, b *etree.Element) {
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
	inPlace := childrenAlign(was, is)
	if len(w.Child) > maxUncachedList {
		m.stack[len(m.stack)-1].distinct = m.series.hasUniqueIDs(m.path(), w, b, inPlace)
	}
	if inPlace {
		for i, t := range is {
			if e, ok := t.(*etree.Element); ok && !document.Shared(t, was[i]) {
				m.diffChild(w.Child, was[i].(*etree.Element), e) //nolint:forcetypeassert // inPlace implies that both are elements
			}
		}
		return
	}
	m.diffChildren(w, b)
}

func (m *diffBuilder) diffChild(siblings []etree.Token, w, b *etree.Element) {
	m.push(siblings, w)
	m.diffElement(w, b)
	m.pop()
}

// diffChildren records the changes that turn the children of the old element w into the children of
// the new element b. It skips the prefix and suffix that the two lists share.
func (m *diffBuilder) diffChildren(w, b *etree.Element) {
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
	partner := m.matchChildren(&now, same, tail, wanted)
	stay := longestOrderedSubsequence(now[same:len(now)-tail], partner)
	for i, t := range wanted {
		match := partner[i]
		switch {
		case match == nil:
			at := m.indexAfterPredecessor(now, same, partner, i)
			m.create(at, t)
			now, partner[i] = slices.Insert(now, at, t), t
			continue
		case !stay[i]:
			now = m.move(now, m.indexAfterPredecessor(now, same, partner, i), match)
		}
		if e, ok := match.(*etree.Element); ok {
			m.diffChild(now, e, t.(*etree.Element)) //nolint:forcetypeassert // the partner of an element is an element
		}
	}
}

// indexAfterPredecessor returns the index at which to place child i of the new element, which
// is directly after child i-1. The index refers to the slice "now", the working copy of the
// child list.
func (m *diffBuilder) indexAfterPredecessor(now []etree.Token, first int, partner []etree.Token, i int) int {
	if i == 0 {
		return first
	}
	from := first + i - 1 // the earlier children are already in place
	return from + slices.Index(now[from:], partner[i-1]) + 1
}

// moveDeletesFirst reorders the patchset so that the deletions come before all other changes, as in Pacemaker's
// patchsets. Reordering is normally safe, because it keeps the order of the changes among siblings: within each parent,
// the deletions are already recorded first.
//
// Reordering is unsafe if any path contains an index, or if any deletion has a position. In
// those cases the method does nothing.
func (m *diffBuilder) moveDeletesFirst() {
	if !m.deletes {
		return
	}
	var deletes, others []*etree.Element
	for _, change := range m.changes {
		path := document.Get(change, "path")
		isDelete := document.Get(change, "operation") == "delete"
		if hasIndexedStep(path) || isDelete && document.Get(change, "position") != "" {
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

// hasIndexedStep reports whether a path may contain an indexed step such as tag[2].
func hasIndexedStep(path string) bool {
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

// childKey identifies a child, so that it can be matched across two versions of a document.
type childKey struct {
	kind    byte
	tag, id string
	named   bool
}

func keyOf(t etree.Token) childKey {
	switch t := t.(type) {
	case *etree.Element:
		id, named := document.Lookup(t, "id")
		return childKey{'e', t.FullTag(), id, named}
	case *etree.Comment:
		return childKey{kind: 'c', id: t.Data}
	case *etree.CharData:
		return childKey{kind: 't', id: t.Data}
	}
	return childKey{}
}

// childrenAlign reports whether both lists have matching children in the same order, which
// is the common case.
func childrenAlign(was, is []etree.Token) bool {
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
		//nolint:forcetypeassert // equal keys imply equal types
		if e, ok := t.(*etree.Element); ok && mustRecreate(was[i].(*etree.Element), e) {
			return false
		}
	}
	return true
}

// matchChildren pairs each child of the new element with a child of the old element. The result has one entry per new
// child: the matching old child, or nil if there is none. The method records a deletion for each old child that has no
// match. The common prefix and suffix of the two lists are skipped.
func (m *diffBuilder) matchChildren(now *[]etree.Token, first, tail int, wanted []etree.Token) []etree.Token {
	free := map[childKey][]etree.Token{}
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
		//nolint:forcetypeassert // equal keys imply equal types
		if e, ok := t.(*etree.Element); ok && mustRecreate(queue[0].(*etree.Element), e) {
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

// mustRecreate reports whether the old element must be deleted and the new one created in
// its place. That is necessary if the patchset format cannot express their difference, or
// would need too many changes.
func mustRecreate(a, b *etree.Element) bool { return differWithText(a, b) || tooManyChanges(a, b) }

// differWithText reports whether two elements differ and at least one of them contains text. The
// patchset format cannot express changes to text.
func differWithText(a, b *etree.Element) bool {
	return (hasText(a) || hasText(b)) && !document.Equal(a, b)
}

func hasText(e *etree.Element) bool {
	for _, t := range e.Child {
		if _, ok := t.(*etree.CharData); ok {
			return true
		}
	}
	return false
}

// longestOrderedSubsequence selects the children that do not have to be moved. It considers the children that exist in
// both versions, and picks a longest subsequence of them that is already in the right order.
func longestOrderedSubsequence(now, partner []etree.Token) []bool {
	at := make(map[etree.Token]int, len(now))
	for i, t := range now {
		at[t] = i
	}
	stay := make([]bool, len(partner))
	var tails []int // tails[n] is the last item of the best subsequence of length n+1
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

func (m *diffBuilder) modify(w, b *etree.Element) {
	change := m.addChange("modify", m.path())
	list := m.pool.add(change, "change-list")
	for i, a := range b.Attr {
		if v, ok := lookupAttrFrom(w, a, i); !ok || v != a.Value {
			m.pool.add(list, "change-attr", "name", a.FullKey(), "operation", "set", "value", a.Value)
		}
	}
	for i, a := range w.Attr {
		if _, ok := lookupAttrFrom(b, a, i); !ok {
			m.pool.add(list, "change-attr", "name", a.FullKey(), "operation", "unset")
		}
	}
	result := m.pool.add(m.pool.add(change, "change-result"), b.Tag)
	result.Space, result.Attr = b.Space, append(result.Attr, b.Attr...)
	p := &m.stack[len(m.stack)-1]
	p.current, p.path = b, ""
}

// lookupAttrFrom returns the value of an attribute of e. The search starts at the
// given index, where the attribute is most likely to be.
func lookupAttrFrom(e *etree.Element, a etree.Attr, likely int) (string, bool) {
	for n := range e.Attr {
		if i := (likely + n) % len(e.Attr); e.Attr[i].Key == a.Key && e.Attr[i].Space == a.Space {
			return e.Attr[i].Value, true
		}
	}
	return "", false
}

func (m *diffBuilder) create(at int, t etree.Token) {
	path := ""
	if len(m.stack) > 0 {
		path = m.path()
	}
	change := m.addChange("create", path)
	document.Set(change, "position", strconv.Itoa(at))
	if c := document.CloneToken(t, document.Clone); c != nil {
		change.AddChild(c)
	}
}

// The move method moves a child within the list of its siblings, and records the move in the patchset. The argument
// "at" is the insertion index in the list that still contains the child. The patchset instead records the insertion
// index in the list without the child.
func (m *diffBuilder) move(now []etree.Token, at int, match etree.Token) []etree.Token {
	from := slices.Index(now, match)
	if from < at {
		at--
	}
	switch t := match.(type) {
	case *etree.Element:
		document.Set(m.addChange("move", m.path()+"/"+m.locate(now, t).step()), "position", strconv.Itoa(at))
	case *etree.Comment:
		// The format cannot move a comment, so delete and recreate it.
		m.addCommentDeletion(from)
		m.create(at, t)
	}
	return slices.Insert(slices.Delete(now, from, from+1), at, match)
}

func (m *diffBuilder) remove(now []etree.Token, t etree.Token) []etree.Token {
	at := slices.Index(now, t)
	if e, ok := t.(*etree.Element); ok {
		m.addChange("delete", m.path()+"/"+m.locate(now, e).step())
	} else {
		m.addCommentDeletion(at)
	}
	return slices.Delete(now, at, at+1)
}

func (m *diffBuilder) addCommentDeletion(at int) {
	document.Set(m.addChange("delete", m.path()+"/comment"), "position", strconv.Itoa(at))
}
