// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
)

// Undo reverts a configuration change. Its arguments are the current document and the
// documents from before and after the change. It returns a copy of the current document
// without the change, and does not modify its arguments. Parts of the change that are
// already reverted are skipped.
func Undo(now, before, after *etree.Element) (*etree.Element, error) {
	next := document.Clone(now)
	u := undoer{}
	u.revertAttributes(next, before, after, "validate-with")
	conf := func(root *etree.Element) *etree.Element { return document.Child(root, "configuration") }
	if conf(next) == nil || conf(before) == nil || conf(after) == nil {
		return nil, fmt.Errorf("%w: one of the CIB versions has no configuration section", ErrConflict)
	}
	reverse := merge.Diff(after, before)
	if ids := reverse.RenamedTwice(now); len(ids) > 0 {
		return nil, fmt.Errorf("%w: %s was renamed or replaced again, so after the undo the resource could run twice",
			ErrConflict, ids[0])
	}
	if ids := reverse.UnintendedClones(now); len(ids) > 0 {
		return nil, fmt.Errorf("%w: the group of %s was changed or cloned later, so after the undo the resource would run on several nodes",
			ErrConflict, ids[0])
	}
	u.revertElement(conf(next), conf(before), conf(after))
	if u.err != nil {
		return nil, u.err
	}
	// revertElement treats a resource that has moved as one removal and one unrelated
	// addition, so it can miss conflicts. Also run a three-way merge, which recognizes a moved
	// resource by its ID.
	_, conflicts := reverse.Apply(now)
	isDeleted := func(c merge.Conflict) bool {
		// Match the object by its tag as well as its ID. An object of another kind might have taken the ID in the
		// meantime, and a remote node has the same ID as its connection resource.
		var tag string
		was := cmp.Or(document.ByID(document.Section(after, "resources"), "", c.Object), document.ByID(conf(after), "", c.Object))
		if was != nil {
			tag = was.Tag
		}
		return c.Gone || document.ByID(conf(now), tag, c.Object) == nil
	}
	if i := slices.IndexFunc(conflicts, isDeleted); i >= 0 {
		return nil, fmt.Errorf("%w: %s has been deleted or changed since", ErrConflict, conflicts[i])
	}
	return next, nil
}

type undoer struct{ err error }

func (u *undoer) recordConflict(e *etree.Element, format string, args ...any) {
	if u.err == nil {
		u.err = fmt.Errorf("%w: %s %s", ErrConflict, document.Path(e), fmt.Sprintf(format, args...))
	}
}

// revertElement reverts the change to one element. It takes three versions of the
// element: the current one, the one before the change, and the one after it.
func (u *undoer) revertElement(now, before, after *etree.Element) {
	if document.Equal(before, after) {
		return
	}
	// Cluster shells such as crm generate the ID of a fencing level, resource set or rule from the element's
	// position in its list. After a later edit, the same ID might therefore belong to a different element.
	isPositional := now.Tag == "fencing-level" || document.Child(now, "resource_set") != nil || document.Child(now, "rule") != nil
	if isPositional && !document.Equal(now, after) && !document.Equal(now, before) {
		u.recordConflict(now, "was modified again")
		return
	}
	var names []string
	for _, e := range []*etree.Element{before, after} {
		for i := range e.Attr {
			names = append(names, e.Attr[i].FullKey())
		}
	}
	u.revertAttributes(now, before, after, names...)
	was, is, here := indexChildren(before), indexChildren(after), indexChildren(now)
	if now.Tag == "group" && !restoresInPlace(was, is, here) {
		u.recordConflict(now, "has different members now, so it is unclear where to insert the restored member")
		return
	}
	for _, k := range is.keys {
		if _, stays := was.at[k]; !stays {
			u.revertAddition(now, here.at[k], is.at[k])
		}
	}
	u.revertOrder(now, was, is)
	for i, k := range was.keys {
		switch counterpart, stays := is.at[k]; {
		case !stays:
			u.revertRemoval(now, here.at[k], was, i)
		case here.at[k] != nil:
			u.revertElement(here.at[k], was.at[k], counterpart)
		case !document.Equal(was.at[k], counterpart):
			u.recordConflict(now, "no longer contains %s", describeElement(counterpart))
		}
	}
	if a, b := text(before), text(after); a != b {
		if text(now) != b {
			u.recordConflict(now, "now has different text")
			return
		}
		setText(now, a)
	}
}

func (u *undoer) revertAttributes(now, before, after *etree.Element, names ...string) {
	for _, n := range names {
		was, had := document.Lookup(before, n)
		is, has := document.Lookup(after, n)
		if had == has && was == is {
			continue
		}
		v, there := document.Lookup(now, n)
		switch {
		case there == had && v == was: // already reverted
		case there != has || v != is:
			u.recordConflict(now, "has %s=%q now, not %q", n, v, is)
		case had:
			document.Set(now, n, was)
		default:
			document.Unset(now, n)
		}
	}
}

// restoresInPlace reports whether an undo can put the removed members of a group back in their correct positions. The
// undo cannot determine those positions if a later change has added other members to the group.
func restoresInPlace(was, is, here childList) bool {
	return !hasOwnMember(was, is, here) || !hasOwnMember(here, was, is)
}

// hasOwnMember reports whether the list l contains a primitive that is in neither a nor b. The three lists are
// versions of one group's children.
func hasOwnMember(l, a, b childList) bool {
	return slices.ContainsFunc(l.keys, func(k childKey) bool { return k.tag == "primitive" && a.at[k] == nil && b.at[k] == nil })
}

// revertAddition removes an element that the change added.
func (u *undoer) revertAddition(now, here, counterpart *etree.Element) {
	switch {
	case here == nil:
	case !document.Equal(here, counterpart):
		u.recordConflict(here, "was modified after it was added")
	default:
		now.RemoveChild(here)
	}
}

// revertRemoval restores an element that the change removed. It normally inserts the element
// after the sibling that used to precede it. If necessary, it adjusts that position so that
// the element keeps its original order relative to the siblings with the same tag.
func (u *undoer) revertRemoval(now, here *etree.Element, was childList, i int) {
	e := was.at[was.keys[i]]
	if here != nil {
		if !document.Equal(here, e) {
			u.recordConflict(here, "was added again with different content")
		}
		return
	}
	// The element can be inserted at any index between the variables "first" and "last". Each of these indexes
	// preserves the element's original order among the siblings with the same tag.
	at, first, last := 0, 0, len(now.Child)
	present := indexChildren(now)
	for j, k := range was.keys {
		sibling := present.at[k]
		if sibling != nil && j < i {
			at = sibling.Index() + 1
		}
		switch {
		case sibling == nil || sibling.Tag != e.Tag:
		case j < i:
			first = max(first, sibling.Index()+1)
		default:
			last = min(last, sibling.Index())
		}
	}
	switch {
	case first <= last:
		at = min(max(at, first), last)
	case now.Tag == "group":
		u.recordConflict(now, "was reordered, so the position of %s is unknown", describeElement(e))
	}
	now.InsertChildAt(at, document.Clone(e))
}

// revertOrder restores the order of the children if the change had altered it.
func (u *undoer) revertOrder(now *etree.Element, was, is childList) {
	both := func(l, other childList) []childKey {
		return slices.DeleteFunc(slices.Clone(l.keys), func(k childKey) bool { return other.at[k] == nil })
	}
	old, changed := both(was, is), both(is, was)
	if slices.Equal(old, changed) {
		return
	}
	here := indexChildren(now)
	present := slices.DeleteFunc(slices.Clone(here.keys), func(k childKey) bool { return is.at[k] == nil || was.at[k] == nil })
	if slices.Equal(present, old) {
		return
	}
	if !slices.Equal(present, changed) {
		u.recordConflict(now, "was reordered again")
		return
	}
	if now.Tag == "group" && hasOwnMember(here, was, is) {
		u.recordConflict(now, "has new members, and it is unclear where they belong in the previous order")
		return
	}
	children := slices.Clone(now.Child)
	for i, k := range present {
		children[here.at[k].Index()] = here.at[old[i]]
	}
	for len(now.Child) > 0 {
		now.RemoveChildAt(len(now.Child) - 1)
	}
	for _, t := range children {
		now.AddChild(t)
	}
}

// childKey identifies an element among its siblings.
type childKey struct {
	tag, id string
	nth     int
}

type childList struct {
	keys []childKey
	at   map[childKey]*etree.Element
}

func indexChildren(e *etree.Element) childList {
	l := childList{at: map[childKey]*etree.Element{}}
	seen := map[childKey]int{}
	for c := range document.Children(e, "") {
		k := childKey{tag: c.FullTag(), id: document.ID(c)}
		if k.id == "" {
			k.id = document.Get(c, "id-ref")
		}
		seen[k]++
		k.nth = seen[k]
		l.keys, l.at[k] = append(l.keys, k), c
	}
	return l
}

func text(e *etree.Element) string {
	var s strings.Builder
	for _, t := range e.Child {
		if c, ok := t.(*etree.CharData); ok {
			s.WriteString(c.Data)
		}
	}
	return s.String()
}

func setText(e *etree.Element, s string) {
	e.Child = slices.DeleteFunc(e.Child, func(t etree.Token) bool {
		_, is := t.(*etree.CharData)
		return is
	})
	if s != "" {
		e.AddChild(etree.NewText(s))
	}
}

// describeElement returns a short description of an element, such as "primitive web".
func describeElement(e *etree.Element) string {
	if id := document.ID(e); id != "" {
		return e.Tag + " " + id
	}
	return e.Tag
}
