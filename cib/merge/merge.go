// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
)

// Apply returns a copy of a document with the change applied. If an object that the change touches has been changed
// in another way, Apply returns [Conflicts] instead. The result is not validated against the schema.
func (c Change) Apply(root *etree.Element) (*etree.Element, error) { return c.apply(root, false) }

// Undo is [Change.Apply] for a change that reverses an earlier one. It leaves the state of agents as it is.
func (c Change) Undo(root *etree.Element) (*etree.Element, error) { return c.apply(root, true) }

func (c Change) apply(root *etree.Element, keepsState bool) (*etree.Element, error) {
	m := merger{state: agentstate.Of(root)}
	before, after, flat := document.Clone(c.before), document.Clone(c.after), flatten(root)
	if c.partial {
		fillStubs(before, after, flat)
	}
	if keepsState {
		m.state.Strip(before)
		m.state.Strip(after)
	}
	tolerated := danglingReferences(flat)
	m.checkPlaces(flat, before, after)
	m.checkTargets(flat, before, after)
	m.mergeChildren(flat, before, after)
	if m.changed || len(m.conflicts) > 0 {
		m.conflicts = append(m.conflicts, m.deletedTwice...)
	}
	if len(m.conflicts) == 0 {
		m.checkReferences(flat, before, after, tolerated, c.missing)
	}
	if len(m.conflicts) > 0 {
		slices.SortStableFunc(m.conflicts, func(a, b Conflict) int { return cmp.Compare(a.String(), b.String()) })
		return nil, slices.CompactFunc(m.conflicts, func(a, b Conflict) bool { return a.String() == b.String() })
	}
	next := shallowCopy(root)
	next.AddChild(assemble(flat))
	for _, token := range root.Child {
		if e, ok := token.(*etree.Element); !ok || e.Tag != "configuration" {
			next.AddChild(document.CloneToken(token, document.Clone))
		}
	}
	if keepsState {
		agentstate.Keep(next, root)
	}
	return next, nil
}

// A merger applies a change to a flat configuration. The arguments of its methods are three versions of an element:
// the current one, which they modify, and those from before and after the change.
type merger struct {
	state     agentstate.Selector
	conflicts Conflicts
	changed   bool // the current configuration has been modified
	// deletedTwice lists the objects that both sides have deleted. That is a conflict unless the whole change is
	// already in effect, because either side may have renamed the object.
	deletedTwice Conflicts
}

// isList reports whether an element holds several objects, as opposed to being one.
func isList(e *etree.Element) bool {
	switch parent := e.Parent(); {
	case parent.Tag == "configuration":
		return e.Tag != "fencing-topology"
	case hasSettings(parent):
		return document.ID(e) != "" && e.Tag != tagComment && document.Child(e, "rule") == nil
	}
	return false
}

// hasSettings reports whether each attribute in an element's sets is an object of its own.
func hasSettings(e *etree.Element) bool {
	return slices.Contains([]string{"crm_config", "rsc_defaults", "op_defaults", "node"}, e.Tag)
}

func (m *merger) mergeChildren(now, before, after *etree.Element) {
	m.checkNames(now, before, after)
	was, is, here := childrenOf(before), childrenOf(after), childrenOf(now)
	m.mergeOrder(now, was, is, here)
	for _, k := range was.keys {
		if is.at[k] == nil {
			m.mergeChild(now, 0, here.at[k], was.at[k], nil)
		}
	}
	at := 0 // the index for the next new child
	for _, k := range is.keys {
		if e := m.mergeChild(now, at, here.at[k], was.at[k], is.at[k]); e != nil {
			at = e.Index() + 1
		}
	}
}

// mergeChild merges one child of an element, and returns the result. Each version and the result are nil if the child
// does not exist. A new child is inserted at the given index.
func (m *merger) mergeChild(parent *etree.Element, at int, now, before, after *etree.Element) *etree.Element {
	versions := slices.DeleteFunc([]*etree.Element{now, before, after}, func(e *etree.Element) bool { return e == nil })
	switch {
	case document.Equal(before, after):
		return now
	case len(versions) == 3 && now.Tag == "node", !slices.ContainsFunc(versions, func(e *etree.Element) bool { return !isList(e) }):
		return m.mergeList(parent, at, now, before, after)
	case now == nil && after == nil:
		if before.Tag != "nvpair" && before.Tag != tagMember && before.Tag != tagComment {
			m.deletedTwice = append(m.deletedTwice, newConflict(before, nil))
		}
		return nil
	case m.isSame(now, after):
		return now
	case !m.isSame(now, before) && !takesUtilization(now, before, after):
		m.conflicts = append(m.conflicts, newConflict(before, now))
		return now
	}
	m.changed = true
	if now != nil {
		at = now.Index()
		parent.RemoveChildAt(at)
	}
	if after == nil {
		return nil
	}
	e := document.Clone(after)
	parent.InsertChildAt(at, e)
	return e
}

// mergeList is like mergeChild for an element that holds several objects. A missing list counts as empty.
func (m *merger) mergeList(parent *etree.Element, at int, now, before, after *etree.Element) *etree.Element {
	isOptional := after == nil || now == nil && before != nil
	empty := shallowCopy(cmp.Or(before, after))
	before, after = cmp.Or(before, empty), cmp.Or(after, empty)
	if now == nil {
		now = shallowCopy(before)
		parent.InsertChildAt(at, now)
	}
	switch {
	case document.SameAttrs(now, after), document.SameAttrs(before, after):
	case document.SameAttrs(now, before):
		now.Attr, m.changed = slices.Clone(after.Attr), true
	default:
		m.conflicts = append(m.conflicts, newConflict(before, now))
	}
	m.mergeChildren(now, before, after)
	if isOptional && len(now.Child) == 0 {
		parent.RemoveChild(now)
		return nil
	}
	return now
}

// isSame reports whether two versions of an object are equal. It ignores the state of agents in a node's entry, which
// is compared as a whole when it is added or deleted.
func (m *merger) isSame(a, b *etree.Element) bool {
	if a != nil && b != nil && a.Tag == "node" {
		a, b = document.Clone(a), document.Clone(b)
		m.state.Strip(a)
		m.state.Strip(b)
	}
	return document.Equal(a, b)
}

// takesUtilization reports whether a resource has changed only in its utilization, which the change leaves alone. It
// then copies the current utilization into the new version. The agents of virtual machines update these values while
// they run, so the values must not prevent a rollback.
func takesUtilization(now, before, after *etree.Element) bool {
	const tag = "utilization"
	without := func(e *etree.Element) *etree.Element {
		e = document.Clone(e)
		for _, set := range e.SelectElements(tag) {
			e.RemoveChild(set)
		}
		return e
	}
	if now == nil || before == nil || now.Tag != "primitive" || !document.Equal(without(now), without(before)) {
		return false
	}
	if after == nil {
		return true
	}
	if !slices.EqualFunc(before.SelectElements(tag), after.SelectElements(tag), document.Equal) {
		return false
	}
	for _, set := range after.SelectElements(tag) {
		after.RemoveChild(set)
	}
	for set := range document.Children(now, tag) {
		after.InsertChildAt(min(set.Index(), len(after.Child)), document.Clone(set))
	}
	return true
}

// mergeOrder reorders an element's children as the change did. It moves only the children that exist in all three
// versions.
func (m *merger) mergeOrder(now *etree.Element, was, is, here siblings) {
	old, wanted, present := was.commonKeys(is, here), is.commonKeys(was, here), here.commonKeys(was, is)
	if slices.Equal(old, wanted) || slices.Equal(present, wanted) {
		return
	}
	if !slices.Equal(present, old) {
		m.conflicts = append(m.conflicts, Conflict{Object: label(now), Difference: "its contents were reordered"})
	}
	for i, k := range present {
		now.Child[here.at[k].Index()] = here.at[wanted[i]]
	}
	now.ReindexChildren()
	m.changed = true
}
