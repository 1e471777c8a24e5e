// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// Take carries out an update of transient attributes as far as the table goes. What is
// to be written now waits for [Table.Due], so that many updates share one write. It
// returns the timers to start, after which [Table.Expire] is to be called.
//
// An attribute has one nature on all nodes: whether it is private, and how long it is
// dampened. Only an update that makes it decides on the first.
func (t *Table) Take(root *etree.Element, up Update) ([]Timer, error) {
	if err := up.check(); err != nil {
		return nil, err
	}
	names := []string{up.Name}
	if up.Pattern {
		var err error
		if names, err = t.matching(root, up); err != nil {
			return nil, err
		}
	}
	t.init()
	var timers []Timer
	var first error
	for _, name := range names {
		wait, err := t.take(root, up, name)
		if wait.After > 0 {
			timers = append(timers, wait)
		}
		first = cmp.Or(first, err)
	}
	return timers, first
}

func (up *Update) check() error {
	if up.Name == "" || len(up.Name) > MaxName || len(up.Value) > MaxValue {
		return fmt.Errorf("%w: %.40q with a value of %d bytes", ErrName, up.Name, len(up.Value))
	}
	if up.Node == "" || up.NodeID == "" {
		return fmt.Errorf("%w: %q", ErrNode, up.Node)
	}
	if !printable(up.Name) || !printable(up.Value) || !printable(up.Set) {
		return fmt.Errorf("%w: %.40q or its value has characters that XML does not allow", ErrName, up.Name)
	}
	return nil
}

// printable reports whether a text may stand in an XML document. Others would spoil the
// write that they share with the updates of other clients.
func printable(s string) bool {
	for i, r := range s {
		if r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xFFFE || r == 0xFFFF {
			return false
		}
		if r == utf8.RuneError {
			if _, size := utf8.DecodeRuneInString(s[i:]); size == 1 {
				return false
			}
		}
	}
	return true
}

func (t *Table) take(root *etree.Element, up Update, name string) (Timer, error) {
	key := Key{up.NodeID, name}
	e, had := t.entries[key]
	nv, _ := t.spots.node(root, up.NodeID).pair(name)
	known := had || nv != nil
	if up.DampenOnly {
		if t.dampen[name] > 0 || t.anywhere(root, name) {
			return Timer{}, t.redampen(name, up)
		}
		return Timer{}, nil // there is nothing that could wait
	}
	if !known && !up.Delete && !t.space() {
		return Timer{}, fmt.Errorf("%w: %q is new and there are %d already; delete some first", ErrFull, name, MaxEntries)
	}
	if up.SetDampen {
		// A known attribute gets its value in any case, dampened this once.
		if err := t.redampen(name, up); err != nil && !known {
			return Timer{}, err
		}
	}
	old := document.Get(nv, "value")
	if had && (e.Pending || e.Private) {
		old = e.Value
	}
	next := Entry{
		Key: key, NodeName: up.Node, Deleted: up.Delete, Private: t.isPrivate(root, up, name),
		Set: cmp.Or(e.Set, up.Set), Utilization: up.Utilization || e.Utilization,
	}
	if !up.Delete {
		next.Value = counted(up.Value, old)
	}
	if had && e.Pending && e.Value == next.Value && e.Deleted == next.Deleted {
		return Timer{}, nil
	}
	wait := max(up.Dampen, t.dampen[name])
	switch {
	case next.Private:
		if had || t.space() {
			t.put(next)
		}
		return Timer{}, nil
	case !had && nv != nil && !next.Deleted && next.Value == old:
		return Timer{}, nil // the document has it
	case wait > 0 && (had || t.space()): // a full table dampens nothing
		next.Pending = true
		t.put(next)
		return Timer{name, wait}, nil
	}
	next.Pending = true
	t.put(next)
	t.due = append(t.due, key)
	return Timer{}, nil
}

// isPrivate reports whether an attribute is, or is to be, private.
func (t *Table) isPrivate(root *etree.Element, up Update, name string) bool {
	return t.names[name].private > 0 || up.Private && !t.anywhere(root, name)
}

// anywhere reports whether a node has the attribute.
func (t *Table) anywhere(root *etree.Element, name string) bool {
	if len(t.names[name].nodes) > 0 {
		return true
	}
	for st := range document.Children(document.Section(root, "status"), "node_state") {
		if nv, _ := t.spots.node(root, document.ID(st)).pair(name); nv != nil {
			return true
		}
	}
	return false
}

// redampen changes how long an attribute is dampened. What waits by the old time is
// written now, or repeated changes would keep it waiting.
func (t *Table) redampen(name string, up Update) error {
	before, kept := t.dampen[name]
	switch {
	case before == up.Dampen:
		return nil
	case up.Dampen == 0:
		delete(t.dampen, name)
	case !kept && len(t.dampen) >= MaxDampen:
		return fmt.Errorf("%w that are dampened: %q cannot be, there are %d already", ErrFull, name, MaxDampen)
	default:
		t.dampen[name] = up.Dampen
	}
	if kept {
		t.Expire(name)
	}
	return nil
}

// space reports whether one more attribute may be remembered. For that, the table
// forgets which attributes were deleted: queries do not list them then.
func (t *Table) space() bool {
	if len(t.entries) < MaxEntries {
		return true
	}
	if t.deleted > 0 {
		t.forgetDeleted()
	}
	return len(t.entries) < MaxEntries
}

// Expire ends the waiting of an attribute's values, of all attributes if the name is "".
func (t *Table) Expire(name string) {
	for _, e := range t.Waiting(name) {
		t.due = append(t.due, e.Key)
	}
}

// Waiting returns the values of an attribute that wait to be written, of all attributes
// if the name is "", sorted by node and name.
func (t *Table) Waiting(name string) []Entry {
	var list []Entry
	see := func(e Entry) {
		if e.Pending {
			list = append(list, e)
		}
	}
	if name != "" {
		for _, id := range t.names[name].nodes {
			see(t.entries[Key{id, name}])
		}
	} else {
		for _, e := range t.entries {
			see(e)
		}
	}
	sortEntries(list)
	return list
}

// Due returns the values that are to be written now, each attribute once, and takes them
// for written.
func (t *Table) Due() []Entry {
	var list []Entry
	for _, key := range t.due {
		e := t.entries[key]
		if !e.Pending {
			continue
		}
		list = append(list, e)
		e.Pending = false
		t.drop(key)
		if e.Deleted && t.space() {
			t.put(e)
		}
	}
	t.due = t.due[:0]
	return list
}

// Writes returns the requests that bring values to the document: one for all that are
// set, one for all that are deleted.
func (t *Table) Writes(root *etree.Element, list []Entry) []cib.Request {
	t.init()
	w := writing{set: document.New("status"), gone: document.New("status"), sets: map[string]*etree.Element{}}
	for _, e := range list {
		spots := t.spots.node(root, e.NodeID)
		if !e.Deleted {
			w.value(e, spots)
			continue
		}
		for _, nv := range spots.pairs(e.Name) {
			document.Add(w.gone, "nvpair", "id", document.ID(nv), "name", e.Name)
		}
	}
	var reqs []cib.Request
	if len(w.set.Child) > 0 {
		reqs = append(reqs, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: document.Compact(w.set), Client: "attrd"})
	}
	if len(w.gone.Child) > 0 {
		reqs = append(reqs, cib.Request{Op: cib.OpDelete, Section: "status", Data: document.Compact(w.gone), Client: "attrd"})
	}
	return reqs
}

// writing makes the elements of a request.
type writing struct {
	set, gone *etree.Element
	sets      map[string]*etree.Element // in set, by node, kind and id
}

func (w *writing) value(e Entry, spots *nodeSpots) {
	tag, usual := "instance_attributes", "status-"+e.NodeID
	if e.Utilization {
		tag, usual = "utilization", usual+"-utilization"
	}
	id, setID := "", cmp.Or(e.Set, usual)
	if nv, set := spots.pair(e.Name); nv != nil {
		tag, id, setID = set.Tag, document.ID(nv), document.ID(set)
	} else if set := spots.home(tag, e.Set); set != nil {
		setID = document.ID(set)
	}
	key := e.NodeID + "\x00" + tag + "\x00" + setID
	set := w.sets[key]
	if set == nil {
		state := document.ChildWith(w.set, "node_state", "id", e.NodeID)
		if state == nil {
			state = document.Add(w.set, "node_state", "id", e.NodeID, "uname", e.NodeName)
			document.Add(state, "transient_attributes", "id", e.NodeID)
		}
		set = document.Add(document.Child(state, "transient_attributes"), tag, "id", setID)
		w.sets[key] = set
	}
	document.Add(set, "nvpair", "id", cmp.Or(id, SanitizeID(setID+"-"+e.Name)), "name", e.Name, "value", e.Value)
}

func sortEntries(list []Entry) {
	slices.SortFunc(list, func(a, b Entry) int { return cmp.Or(cmp.Compare(a.NodeID, b.NodeID), cmp.Compare(a.Name, b.Name)) })
}
