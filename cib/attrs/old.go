// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// The code in this file changes the document exactly as the first Quorate release does, so
// that old and new replicas get the same result. The file can be removed once the first
// release is no longer supported.

func (t *Table) applyOld(root *etree.Element, up Update) (Effect, error) {
	if up.Name == "" || len(up.Name) > MaxName || len(up.Value) > MaxValue {
		return Effect{}, fmt.Errorf("%w: %.40q with a value of %d bytes", ErrName, up.Name, len(up.Value))
	}
	if up.Node == "" || up.NodeID == "" {
		return Effect{}, fmt.Errorf("%w: %q", ErrNode, up.Node)
	}
	names, err := t.Names(root, up)
	if err != nil {
		return Effect{}, err
	}
	var eff Effect
	for _, name := range names {
		if err := t.updateOneOld(root, up, name, &eff); err != nil {
			return Effect{}, err
		}
	}
	return eff, nil
}

func (t *Table) updateOneOld(root *etree.Element, up Update, name string, eff *Effect) error {
	t.init()
	key := Key{up.NodeID, name}
	if !t.hasRoomOld(key, up.Delete) {
		return ErrFull
	}
	if up.SetDampen {
		if _, kept := t.dampen[name]; !kept && up.Dampen > 0 && len(t.dampen) >= MaxDampen {
			return fmt.Errorf("%w that are dampened", ErrFull)
		}
		t.dampen[name] = up.Dampen
		if up.Dampen == 0 {
			delete(t.dampen, name)
		}
	}
	e, had := t.entries[key]
	value, deleted := up.Value, up.Delete
	if !deleted {
		value = applyIncrement(value, t.value(root, key))
	} else {
		value = ""
	}
	if had && e.Pending && e.Value == value && e.Deleted == deleted {
		return nil
	}
	e = Entry{
		Key:      key,
		NodeName: up.Node,
		Value:    value,
		Deleted:  deleted,
		Private:  up.Private || (had && e.Private),
		Set:      up.Set,
	}
	switch wait := max(up.Dampen, t.dampen[name]); {
	case e.Private:
	case wait > 0:
		e.Pending = true
		eff.Timers = append(eff.Timers, Timer{name, wait})
	default:
		eff.Writes = append(eff.Writes, writeRequests(root, e)...)
	}
	t.storeIfNeeded(e)
	return nil
}

// hasRoomOld reports whether the table has space for another attribute. If the table is full, the method first
// makes room by dropping the entries that represent deleted attributes. As a side effect, those attributes
// disappear from query results.
func (t *Table) hasRoomOld(key Key, deletion bool) bool {
	if _, had := t.entries[key]; had || len(t.entries) < MaxEntries {
		return true
	}
	t.forgetDeleted()
	return deletion || len(t.entries) < MaxEntries
}

// storeIfNeeded stores an entry in the table if the entry is marked Private, Pending or Deleted. Otherwise it
// removes the entry from the table, because the document already has the value.
func (t *Table) storeIfNeeded(e Entry) {
	if e.Private || e.Pending || e.Deleted {
		t.put(e)
		return
	}
	t.drop(e.Key)
}

// writeRequests returns the requests that write an entry to the document.
func writeRequests(root *etree.Element, e Entry) []cib.Request {
	p := Place{Scope: ScopeStatus, NodeID: e.NodeID, NodeName: e.NodeName, Set: e.Set, Name: e.Name}
	if !e.Deleted {
		section, data := p.Update(root, e.Value)
		return []cib.Request{{
			Op:        cib.OpModify,
			Section:   section,
			CanCreate: true,
			Data:      document.Compact(data),
			Client:    "attrd",
		}}
	}
	p.Set = ""
	var writes []cib.Request
	for _, nv := range Find(root, p) {
		writes = append(writes, cib.Request{
			Op: cib.OpDelete, Section: "status", Client: "attrd",
			Data: document.Compact(document.New("nvpair", "id", document.ID(nv), "name", e.Name)),
		})
	}
	return writes
}

func (t *Table) value(root *etree.Element, k Key) string {
	if e, ok := t.entries[k]; ok && (e.Pending || e.Private) {
		return e.Value
	}
	if found := Find(root, Place{Scope: ScopeStatus, NodeID: k.NodeID, Name: k.Name}); len(found) > 0 {
		return document.Get(found[0], "value")
	}
	return ""
}

// AsOlderRelease converts a deletion request from [Table.Writes] to the format that older releases use. The
// converted request does not name a node. It searches all nodes and deletes the first nvpair that has the right ID
// and name. AsOlderRelease returns other kinds of request unchanged.
func AsOlderRelease(req cib.Request) cib.Request {
	if req.Op != cib.OpDeleteAttrs {
		return req
	}
	byNode, err := document.Parse(req.Data)
	if err != nil {
		return req
	}
	flat := document.New("status")
	for nv := range document.All(byNode, "nvpair") {
		flat.AddChild(document.Clone(nv))
	}
	req.Op, req.Data = cib.OpDelete, document.Compact(flat)
	return req
}
