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

// A Change is the difference between two configurations. It holds an old and a new version of each modified
// element. For an unchanged element, it holds only a stub that identifies the element. The stub of a group or clone
// also lists the members.
type Change struct{ before, after *etree.Element }

// A Conflict identifies an object or setting that both sides of a merge have modified, in different ways. The two sides
// are the change and the document to which the change is applied.
type Conflict struct {
	Object string // the ID of a resource, constraint, node or set, or the name of a section
	Name   string // the parameter or attribute, or "" for the object as a whole
	Gone   bool   // one side deleted the object, and it stays deleted
}

// String returns OBJECT or OBJECT.NAME.
func (c Conflict) String() string { return strings.TrimSuffix(c.Object+"."+c.Name, ".") }

// Diff returns the change that turns the configuration of one document into that of another.
func Diff(before, after *etree.Element) Change {
	c := Change{flatten(before), flatten(after)}
	prune(c.before, c.after)
	return c
}

// Parse is the inverse of [Change.Bytes].
func Parse(data []byte) (Change, error) {
	e, err := document.Parse(data)
	if err != nil {
		return Change{}, fmt.Errorf("merge: parse change: %w", err)
	}
	sides := slices.Collect(document.Children(e, "configuration"))
	if len(sides) != 2 {
		return Change{}, errors.New("merge: parse change: expected two configuration elements")
	}
	return Change{sides[0], sides[1]}, nil
}

// Bytes encodes the change as XML. Clusters store this encoding, so later releases must be able to parse it.
func (c Change) Bytes() []byte {
	return slices.Concat([]byte("<change>"), document.Compact(c.before), document.Compact(c.after), []byte("</change>"))
}

// Empty reports whether the change has no effect.
func (c Change) Empty() bool { return document.Equal(c.before, c.after) }

// Apply applies the change to a copy of the document, and returns the copy and any conflicts. Conflicts are
// resolved in favor of the change, except that a deleted object stays deleted.
func (c Change) Apply(root *etree.Element) (*etree.Element, []Conflict) { return c.apply(root, false) }

func (c Change) apply(root *etree.Element, undoes bool) (*etree.Element, []Conflict) {
	m := merger{added: map[*etree.Element]bool{}, undoes: undoes}
	flat := flatten(root)
	lost, renamedTwice := c.lostRenames(flat)
	for _, id := range lost {
		m.conflicts = append(m.conflicts, Conflict{Object: id, Gone: slices.Contains(renamedTwice, id)})
	}
	m.mergeElement(flat, c.before, c.after)
	next := shallowCopy(root)
	next.AddChild(m.assemble(flat))
	renameDuplicateLevels(next)
	for _, token := range root.Child {
		if e, ok := token.(*etree.Element); !ok || e.Tag != "configuration" {
			next.AddChild(document.CloneToken(token, document.Clone))
		}
	}
	for _, id := range c.unintendedClones(root, next) {
		m.conflicts = append(m.conflicts, Conflict{Object: id})
	}
	slices.SortStableFunc(m.conflicts, func(a, b Conflict) int { return cmp.Compare(a.String(), b.String()) })
	return next, slices.CompactFunc(m.conflicts, func(a, b Conflict) bool { return a.String() == b.String() })
}

// prune shrinks a change by replacing each unchanged descendant with a stub. It modifies both arguments.
func prune(before, after *etree.Element) {
	if before.Tag == "fencing-topology" {
		return // [keyLevelsByName] needs the unchanged levels too.
	}
	if p := before.Parent(); p != nil && p.Tag == "constraints" {
		document.Set(before, attrWhole, "true")
		document.Set(after, attrWhole, "true")
		return
	}
	is := childrenOf(after)
	for k, a := range childrenOf(before).at {
		switch b := is.at[k]; {
		case b == nil:
		case k.tag == "rule" && isAttributeSet(before): // [Change.Undo] needs the whole rule
		case !document.Equal(a, b):
			prune(a, b)
		default:
			reduceToStub(a, k.name)
			reduceToStub(b, k.name)
		}
	}
}

// reduceToStub removes everything from an element except its name and, if it is a resource, the list of its members.
func reduceToStub(e *etree.Element, name string) {
	var members []*etree.Element
	if isResource(e) {
		members = slices.Collect(document.Children(e, tagMember))
	}
	e.Attr, e.Child = nil, nil
	document.Set(e, "id", name)
	for _, member := range members {
		document.Add(e, tagMember, "id", document.ID(member))
	}
}

type merger struct {
	conflicts []Conflict
	added     map[*etree.Element]bool // elements that the change added
	undoes    bool                    // see [Change.Undo]
}

// recordConflict records a conflict at an element of a flat configuration.
func (m *merger) recordConflict(e *etree.Element, attribute string, gone bool) {
	if e.Tag == "nvpair" {
		attribute = document.Get(e, "name")
	}
	object := e
	for ; e.Parent() != nil && e.Parent().Tag != "configuration"; e = e.Parent() {
		object = e
	}
	m.conflicts = append(m.conflicts, Conflict{cmp.Or(document.ID(object), object.Tag), attribute, gone})
}

// mergeElement merges the change to one element. It compares the element's versions
// from before and after the change, and applies the difference to the current version.
func (m *merger) mergeElement(now, before, after *etree.Element) {
	if before.Tag != after.Tag {
		now.Tag = after.Tag
	}
	m.mergeAttributes(now, before, after)
	was, is, here := childrenOf(before), childrenOf(after), childrenOf(now)
	if now.Tag == "fencing-topology" {
		keyLevelsByName(&was, &is, &here)
	}
	if m.undoes {
		m.checkUndo(now, was, is, here)
	}
	m.mergeOrder(now, was, is, here)
	theirs := m.mergeReplacements(now, was, is, here)
	for _, k := range was.keys {
		switch {
		case is.at[k] == nil:
			m.mergeRemoval(here.at[k], was.at[k])
		case document.Equal(was.at[k], is.at[k]):
		case here.at[k] == nil:
			m.recordConflict(is.at[k], "", true)
		case document.Get(is.at[k], attrWhole) != "":
			m.mergeConstraint(here.at[k], was.at[k], is.at[k])
		default:
			m.mergeElement(here.at[k], was.at[k], is.at[k])
		}
	}
	at := 0 // the index at which to insert the next new child
	for _, k := range is.keys {
		e := cmp.Or(here.at[k], theirs[k])
		if was.at[k] == nil {
			e = m.mergeAddition(now, at, e, is.at[k])
		}
		if e != nil {
			at = e.Index() + 1
		}
	}
	m.sortMembers(now, was, is, here)
}

func (m *merger) mergeAttributes(now, before, after *etree.Element) {
	for _, a := range slices.Concat(before.Attr, after.Attr) {
		name := a.FullKey()
		was, had := document.Lookup(before, name)
		is, has := document.Lookup(after, name)
		v, there := document.Lookup(now, name)
		if had == has && was == is || there == has && v == is {
			continue
		}
		if there != had || v != was {
			m.recordConflict(now, name, false)
		}
		if has {
			document.Set(now, name, is)
		} else {
			document.Unset(now, name)
		}
	}
}

func isAttributeSet(e *etree.Element) bool {
	return slices.Contains([]string{"instance_attributes", "meta_attributes", "utilization", "cluster_property_set"}, e.Tag)
}

// isContainer reports whether an element serves only to hold its children. If both sides of a merge have created
// the same container, the merge combines the children of the two elements.
func isContainer(e *etree.Element) bool {
	if isAttributeSet(e) {
		return document.Child(e, "rule") == nil
	}
	return len(e.Attr) == 0 && e.Tag != "fencing-topology"
}

// mergeAddition inserts an element that the change created, and returns the element that ends up in the
// tree. The third argument is the target document's existing element with the same key, or nil if there
// is none.
func (m *merger) mergeAddition(parent *etree.Element, at int, here, e *etree.Element) *etree.Element {
	switch {
	case here == nil:
	case document.Equal(here, e), e.Tag == "nvpair" && document.Get(here, "value") == document.Get(e, "value"):
		return here
	case isContainer(e) && isContainer(here):
		m.mergeElement(here, document.New(e.Tag), e)
		return here
	default:
		m.recordConflict(here, "", false)
		at = here.Index()
		parent.RemoveChildAt(at)
	}
	e = document.Clone(e)
	parent.InsertChildAt(at, e)
	m.added[e] = true
	return e
}

// mergeRemoval deletes an element that the change deleted. It takes two versions of
// the element: the one in the target document, and the one from before the change.
func (m *merger) mergeRemoval(here, was *etree.Element) {
	switch {
	case here == nil:
		return
	case document.Equal(here, was):
	case isContainer(was), was.Tag == "fencing-topology": // keep the fencing levels that were added in the meantime
		m.mergeElement(here, was, shallowCopy(was))
		if len(here.Child) > 0 {
			return
		}
	default:
		m.recordConflict(here, "", true)
	}
	here.Parent().RemoveChild(here)
}

// mergeOrder reorders an element's children as the change did. It moves only the children that
// exist in all three versions: before the change, after the change, and in the target
// document.
func (m *merger) mergeOrder(now *etree.Element, was, is, here siblings) {
	old, wanted, present := was.commonKeys(is, here), is.commonKeys(was, here), here.commonKeys(was, is)
	if slices.Equal(old, wanted) || slices.Equal(present, wanted) {
		return
	}
	if !slices.Equal(present, old) {
		m.recordConflict(now, "", false)
	}
	for i, k := range present {
		now.Child[here.at[k].Index()] = here.at[wanted[i]]
	}
	now.ReindexChildren()
}
