// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"cmp"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// Take applies an update of transient attributes to the table. Values that should be
// written immediately are queued for [Table.Due], so that many updates can share one
// write. Take returns the timers to start. When a timer expires, the caller must call
// [Table.Expire].
//
// An attribute has the same dampening delay on all nodes, and is private either on all
// nodes or on none. Only the update that creates the attribute decides whether it is
// private.
func (t *Table) Take(root *etree.Element, up Update) ([]Timer, error) {
	if err := up.check(); err != nil {
		return nil, err
	}
	names, err := t.Names(root, up)
	if err != nil {
		return nil, err
	}
	t.init()
	var timers []Timer
	var first error
	for _, name := range names {
		wait, err := t.updateOne(root, up, name)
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
	if !validXMLText(up.Name) || !validXMLText(up.Value) || !validXMLText(up.Set) {
		return fmt.Errorf("%w: %.40q or its value has characters that XML does not allow", ErrName, up.Name)
	}
	return nil
}

// validXMLText reports whether a string may appear in an XML document. Updates from
// several clients are combined into one write, so one invalid string would make all of
// them fail.
func validXMLText(s string) bool {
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

func (t *Table) updateOne(root *etree.Element, up Update, name string) (Timer, error) {
	key := Key{up.NodeID, name}
	e, had := t.entries[key]
	nv, _ := t.attrIndex.node(root, up.NodeID).pair(name)
	known := had || nv != nil
	if up.DampenOnly {
		if t.dampen[name] > 0 || t.existsOnAnyNode(root, name) {
			return Timer{}, t.setDampening(name, up)
		}
		return Timer{}, nil // the attribute does not exist, so there is nothing to dampen
	}
	if !known && !up.Delete && !t.hasRoom() {
		return Timer{}, fmt.Errorf("%w: cannot create %q, because %d attributes already exist; delete some first",
			ErrFull, name, MaxEntries)
	}
	if up.SetDampen {
		// The call to setDampening fails if too many attributes already have a dampening delay. In that case, refuse to
		// create a new attribute. An existing attribute is still updated, but its delay is not remembered for later
		// updates.
		if err := t.setDampening(name, up); err != nil && !known {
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
		next.Value = applyIncrement(up.Value, old)
	}
	if had && e.Pending && e.Value == next.Value && e.Deleted == next.Deleted {
		return Timer{}, nil
	}
	wait := max(up.Dampen, t.dampen[name])
	switch {
	case next.Private:
		if had || t.hasRoom() {
			t.put(next)
		}
		return Timer{}, nil
	case !had && nv != nil && !next.Deleted && next.Value == old:
		return Timer{}, nil // the document already has this value
	case wait > 0 && nv == nil && next.Deleted && !e.Pending && (had || t.hasRoom()):
		// The update deletes an attribute that is not in the document, so no write is needed.
		//
		// Do not start a dampening timer. The attribute's next update would share that timer, and would be written too
		// early.
		//
		// Still store the deletion in the table, because ad9bb27 does so and all replicas must have the same table.
		next.Pending = true
		t.put(next)
		return Timer{}, nil
	case wait > 0 && (had || t.hasRoom()): // if the table is full, write without dampening
		next.Pending = true
		t.put(next)
		return Timer{name, wait}, nil
	}
	next.Pending = true
	t.put(next)
	t.due = append(t.due, key)
	return Timer{}, nil
}

// isPrivate reports whether an attribute is private or will be created as private.
func (t *Table) isPrivate(root *etree.Element, up Update, name string) bool {
	return t.names[name].private > 0 || up.Private && !t.existsOnAnyNode(root, name)
}

// existsOnAnyNode reports whether any node has the attribute.
func (t *Table) existsOnAnyNode(root *etree.Element, name string) bool {
	if len(t.names[name].nodes) > 0 {
		return true
	}
	for st := range document.Children(document.Section(root, "status"), "node_state") {
		if nv, _ := t.attrIndex.node(root, document.ID(st)).pair(name); nv != nil {
			return true
		}
	}
	return false
}

// setDampening changes an attribute's dampening delay. If the attribute already had a delay, its pending values are
// written at once. Otherwise, a client that keeps changing the delay could postpone the write forever.
func (t *Table) setDampening(name string, up Update) error {
	before, kept := t.dampen[name]
	switch {
	case before == up.Dampen:
		return nil
	case up.Dampen == 0:
		delete(t.dampen, name)
	case !kept && len(t.dampen) >= MaxDampen:
		return fmt.Errorf("%w: cannot dampen %q, because %d attributes are already dampened", ErrFull, name, MaxDampen)
	default:
		t.dampen[name] = up.Dampen
	}
	if kept {
		t.Expire(name)
	}
	return nil
}

// hasRoom reports whether the table has room for another entry. If the table is
// full, the method first drops the entries for deleted attributes, which then no longer
// appear in queries.
func (t *Table) hasRoom() bool {
	if len(t.entries) < MaxEntries {
		return true
	}
	if t.deleted > 0 {
		t.forgetDeleted()
	}
	return len(t.entries) < MaxEntries
}

// Expire marks the pending values of an attribute as due, or those of all attributes if name is "".
func (t *Table) Expire(name string) {
	for _, e := range t.Waiting(name) {
		t.due = append(t.due, e.Key)
	}
}

// Timers returns one timer for each attribute that has a pending value. Each timer runs for the attribute's full
// dampening delay. That delay can be unknown, because the table does not store a delay that applies to only one update.
// The timer then runs for 5 seconds, which is a typical delay for a ping resource.
func (t *Table) Timers(root *etree.Element) (timers []Timer) {
	const typicalDelay = 5 * time.Second
	seen := map[string]bool{}
	for _, e := range t.Unwritten(root) {
		if !seen[e.Name] {
			seen[e.Name] = true
			timers = append(timers, Timer{e.Name, cmp.Or(t.dampen[e.Name], typicalDelay)})
		}
	}
	return timers
}

// Unwritten returns the pending entries that still have to be written to the document. It omits a pending deletion
// if the document does not contain the attribute.
func (t *Table) Unwritten(root *etree.Element) []Entry {
	t.init()
	return slices.DeleteFunc(t.Waiting(""), func(e Entry) bool {
		nv, _ := t.attrIndex.node(root, e.NodeID).pair(e.Name)
		return e.Deleted && nv == nil
	})
}

// Waiting returns the pending values of an attribute, or of all attributes if name is "", sorted by node and name.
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

// Due returns the values that must be written now, one per node and attribute, and marks them as written.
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
		if e.Deleted && t.hasRoom() {
			t.put(e)
		}
	}
	t.due = t.due[:0]
	return list
}

// Writes returns the CIB requests that write table entries to the document: one request for all new
// values and one for all deletions. The requests identify each attribute's node, because different
// nodes may use the same IDs for their sets and nvpairs.
func (t *Table) Writes(root *etree.Element, list []Entry) []cib.Request {
	t.init()
	w := writeBuilder{
		set: document.New("status"), gone: document.New("status"),
		sets: map[string]*etree.Element{}, newIDs: map[[2]string]bool{},
	}
	for _, e := range list {
		index := t.attrIndex.node(root, e.NodeID)
		if !e.Deleted {
			w.addValue(e, index)
			continue
		}
		for _, nv := range index.pairs(e.Name) {
			state := document.ChildWith(w.gone, "node_state", "id", e.NodeID)
			if state == nil {
				state = document.Add(w.gone, "node_state", "id", e.NodeID)
			}
			document.Add(state, "nvpair", "id", document.ID(nv), "name", e.Name)
		}
	}
	var reqs []cib.Request
	if len(w.set.Child) > 0 {
		reqs = append(reqs, cib.Request{
			Op:        cib.OpModify,
			Section:   "status",
			CanCreate: true,
			Data:      document.Compact(w.set),
			Client:    "attrd",
		})
	}
	if len(w.gone.Child) > 0 {
		reqs = append(reqs, cib.Request{
			Op:      cib.OpDeleteAttrs,
			Section: "status",
			Data:    document.Compact(w.gone),
			Client:  "attrd",
		})
	}
	return reqs
}

// writeBuilder builds the data of the requests that Writes returns.
type writeBuilder struct {
	set, gone *etree.Element
	sets      map[string]*etree.Element // the sets created so far, by node, tag and ID
	newIDs    map[[2]string]bool        // the node and ID of each nvpair created so far
}

// newID returns the ID for a new nvpair.
func (w *writeBuilder) newID(e Entry, setID string, index *nodeIndex) string {
	id := firstFreeID(SanitizeID(setID+"-"+e.Name), func(id string) bool {
		return index.hasID(id) || w.newIDs[[2]string{e.NodeID, id}]
	})
	w.newIDs[[2]string{e.NodeID, id}] = true
	return id
}

func (w *writeBuilder) addValue(e Entry, index *nodeIndex) {
	tag, usual := "instance_attributes", "status-"+e.NodeID
	if e.Utilization {
		tag, usual = "utilization", usual+"-utilization"
	}
	id, setID := "", cmp.Or(e.Set, usual)
	if nv, set := index.pair(e.Name); nv != nil {
		tag, id, setID = set.Tag, document.ID(nv), document.ID(set)
	} else if set := index.setForNewPair(tag, e.Set); set != nil {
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
	if id == "" {
		id = w.newID(e, setID, index)
	}
	document.Add(set, "nvpair", "id", id, "name", e.Name, "value", e.Value)
}

func sortEntries(list []Entry) {
	slices.SortFunc(list,
		func(a, b Entry) int { return cmp.Or(cmp.Compare(a.NodeID, b.NodeID), cmp.Compare(a.Name, b.Name)) })
}
