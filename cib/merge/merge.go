// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Change is the difference between two configurations. Of what is the same in both it
// has the names alone.
type Change struct{ before, after *etree.Element }

// A Conflict is something that the change and somebody else changed in different ways.
type Conflict struct {
	Object string // the id of a resource, constraint, node or set, or the name of a section
	Name   string // of the parameter or attribute; "" for the object as a whole
	Gone   bool   // one side deleted it, and it stays deleted
}

// String returns OBJECT or OBJECT.NAME.
func (c Conflict) String() string { return strings.TrimSuffix(c.Object+"."+c.Name, ".") }

// Diff returns the change that turns the configuration of one document into that of another.
func Diff(before, after *etree.Element) Change {
	c := Change{flatten(before), flatten(after)}
	prune(c.before, c.after)
	return c
}

// Parse reads what [Change.Bytes] wrote.
func Parse(data []byte) (Change, error) {
	e, err := document.Parse(data)
	if err != nil {
		return Change{}, fmt.Errorf("merge: read a change: %w", err)
	}
	sides := slices.Collect(document.Children(e, "configuration"))
	if len(sides) != 2 {
		return Change{}, errors.New("merge: read a change: expected two configurations")
	}
	return Change{sides[0], sides[1]}, nil
}

// Bytes returns the change as text. Clusters store it, so later releases have to read it.
func (c Change) Bytes() []byte {
	return slices.Concat([]byte("<change>"), document.Compact(c.before), document.Compact(c.after), []byte("</change>"))
}

// Empty reports whether the change changes nothing.
func (c Change) Empty() bool { return document.Equal(c.before, c.after) }

// Apply returns a copy of a document with the change made in it. In a conflict the change
// wins, except that what is deleted stays deleted.
func (c Change) Apply(root *etree.Element) (*etree.Element, []Conflict) {
	m := merger{brought: map[*etree.Element]bool{}}
	flat := flatten(root)
	m.element(flat, c.before, c.after)
	next := bare(root)
	next.AddChild(m.assemble(flat))
	for _, token := range root.Child {
		if e, ok := token.(*etree.Element); !ok || e.Tag != "configuration" {
			next.AddChild(document.CloneToken(token, document.Clone))
		}
	}
	slices.SortStableFunc(m.conflicts, func(a, b Conflict) int { return cmp.Compare(a.String(), b.String()) })
	return next, slices.CompactFunc(m.conflicts, func(a, b Conflict) bool { return a.String() == b.String() })
}

// prune reduces the children that are the same on both sides to their names.
func prune(before, after *etree.Element) {
	is := childrenOf(after)
	for k, a := range childrenOf(before).at {
		switch b := is.at[k]; {
		case b == nil:
		case !document.Equal(a, b):
			prune(a, b)
		default:
			for _, e := range []*etree.Element{a, b} {
				e.Attr, e.Child = nil, nil
				document.Set(e, "id", k.name)
			}
		}
	}
}

type merger struct {
	conflicts []Conflict
	brought   map[*etree.Element]bool // what the change added
}

// conflict records a conflict at an element of a flat configuration.
func (m *merger) conflict(e *etree.Element, attribute string, gone bool) {
	if e.Tag == "nvpair" {
		attribute = document.Get(e, "name")
	}
	object := e
	for ; e.Parent() != nil && e.Parent().Tag != "configuration"; e = e.Parent() {
		object = e
	}
	m.conflicts = append(m.conflicts, Conflict{cmp.Or(document.ID(object), object.Tag), attribute, gone})
}

// element makes in now the change from before to after.
func (m *merger) element(now, before, after *etree.Element) {
	if before.Tag != after.Tag {
		now.Tag = after.Tag
	}
	m.attributes(now, before, after)
	was, is, here := childrenOf(before), childrenOf(after), childrenOf(now)
	m.order(now, was, is, here)
	for _, k := range was.keys {
		switch {
		case is.at[k] == nil:
			m.remove(here.at[k], was.at[k])
		case document.Equal(was.at[k], is.at[k]):
		case here.at[k] == nil:
			m.conflict(is.at[k], "", true)
		default:
			m.element(here.at[k], was.at[k], is.at[k])
		}
	}
	at := 0 // behind the sibling that it follows in the change
	for _, k := range is.keys {
		e := here.at[k]
		if was.at[k] == nil {
			e = m.add(now, at, e, is.at[k])
		}
		if e != nil {
			at = e.Index() + 1
		}
	}
}

func (m *merger) attributes(now, before, after *etree.Element) {
	for _, a := range slices.Concat(before.Attr, after.Attr) {
		name := a.FullKey()
		was, had := document.Lookup(before, name)
		is, has := document.Lookup(after, name)
		v, there := document.Lookup(now, name)
		if had == has && was == is || there == has && v == is {
			continue
		}
		if there != had || v != was {
			m.conflict(now, name, false)
		}
		if has {
			document.Set(now, name, is)
		} else {
			document.Unset(now, name)
		}
	}
}

// isHolder reports whether an element is only there for its children, so that both sides
// may create it and put their own inside.
func isHolder(e *etree.Element) bool {
	switch e.Tag {
	case "instance_attributes", "meta_attributes", "utilization", "cluster_property_set":
		return document.Child(e, "rule") == nil
	}
	return len(e.Attr) == 0 && e.Tag != "fencing-topology"
}

// add brings in an element that is new in the change, and returns it. Here is the one of
// that name that the other side added, or nil.
func (m *merger) add(parent *etree.Element, at int, here, e *etree.Element) *etree.Element {
	switch {
	case here == nil:
	case document.Equal(here, e), e.Tag == "nvpair" && document.Get(here, "value") == document.Get(e, "value"):
		return here
	case isHolder(e) && isHolder(here):
		m.element(here, document.New(e.Tag), e)
		return here
	default:
		m.conflict(here, "", false)
		at = here.Index()
		parent.RemoveChildAt(at)
	}
	e = document.Clone(e)
	parent.InsertChildAt(at, e)
	m.brought[e] = true
	return e
}

// remove takes out an element that the change deleted when it looked like was.
func (m *merger) remove(here, was *etree.Element) {
	switch {
	case here == nil:
		return
	case document.Equal(here, was):
	case isHolder(was):
		if m.element(here, was, bare(was)); len(here.Child) > 0 {
			return
		}
	default:
		m.conflict(here, "", true)
	}
	here.Parent().RemoveChild(here)
}

// order gives the children that all three have the order of the change, if it altered that.
func (m *merger) order(now *etree.Element, was, is, here siblings) {
	old, wanted, present := was.shared(is, here), is.shared(was, here), here.shared(was, is)
	if slices.Equal(old, wanted) || slices.Equal(present, wanted) {
		return
	}
	if !slices.Equal(present, old) {
		m.conflict(now, "", false)
	}
	for i, k := range present {
		now.Child[here.at[k].Index()] = here.at[wanted[i]]
	}
	now.ReindexChildren()
}
