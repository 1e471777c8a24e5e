// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
)

// A Target describes one attribute that an update would change. It is the input to the ACL
// check.
type Target struct {
	Pairs []*etree.Element // the attribute's existing nvpairs
	Write cib.Request      // the request that would write the new value to the current document
}

// Targets returns the attributes that an update affects, without applying the update.
func (t *Table) Targets(root *etree.Element, up Update) ([]Target, error) {
	t.init()
	names, err := t.Names(root, up)
	if err != nil {
		return nil, err
	}
	var targets []Target
	for _, name := range names {
		e := Entry{Key: Key{up.NodeID, name}, NodeName: up.Node, Value: up.Value, Set: up.Set, Utilization: up.Utilization}
		targets = append(targets, Target{
			Pairs: t.attrIndex.node(root, up.NodeID).pairs(name),
			Write: t.Writes(root, []Entry{e})[0],
		})
	}
	return targets, nil
}

// Readable is like [Table.List], but returns only the attributes that the ACL rules allow
// the user to read. An attribute that exists only in the table is checked as if it had
// been written to the document.
func (t *Table) Readable(root *etree.Element, rules acl.Rules, name, node string) []cib.Attr {
	full := t.documentWithEntries(root)
	access := rules.On(full)
	seen := map[cib.Attr]bool{} // keyed by node and name only
	for st := range document.Children(document.Section(full, "status"), "node_state") {
		for nv := range document.All(document.Child(st, "transient_attributes"), "nvpair") {
			a := cib.Attr{Node: strings.ToLower(document.Get(st, "uname")), Name: document.Get(nv, "name")}
			readable, twice := seen[a]
			seen[a] = access.To(nv) != acl.None && (readable || !twice)
		}
	}
	return slices.DeleteFunc(t.List(root, name, node), func(a cib.Attr) bool {
		return !seen[cib.Attr{Node: strings.ToLower(a.Node), Name: a.Name}]
	})
}

// documentWithEntries returns a copy of the document that also contains the attributes that exist
// only in the table.
func (t *Table) documentWithEntries(root *etree.Element) *etree.Element {
	full := document.Clone(root)
	status := document.Section(full, "status")
	if status == nil {
		status = document.Add(full, "status")
	}
	for _, e := range t.Entries() {
		p := Place{Scope: ScopeStatus, NodeID: e.NodeID, NodeName: e.NodeName, Name: e.Name}
		if len(Find(full, p)) > 0 {
			continue
		}
		_, state := p.Update(full, e.Value)
		mergeInto(status, state)
	}
	return full
}

// mergeInto merges an element and its descendants into parent, reusing existing elements
// with the same tag and ID.
func mergeInto(parent, e *etree.Element) {
	old := document.ChildWith(parent, e.Tag, "id", document.ID(e))
	if old == nil {
		parent.AddChild(document.Clone(e))
		return
	}
	for c := range document.Children(e, "") {
		mergeInto(old, c)
	}
}
