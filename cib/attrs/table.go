// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// Limits on the table and on updates.
const (
	MaxEntries = 100_000
	MaxDampen  = 10_000 // number of attributes with a stored dampening delay
	MaxPattern = 1 << 10
	MaxName    = 1 << 10
	MaxValue   = 1 << 20
)

// Errors that an update can return.
var (
	ErrNode = errors.New("attrs: node is unknown")
	ErrName = errors.New("attrs: invalid attribute name")
	ErrFull = errors.New("attrs: too many attributes")
)

// Key identifies one attribute of one node.
type Key struct {
	NodeID, Name string
}

// An Entry is the table's state for one attribute of one node. Entries are sent between nodes, so fields
// may be added but not renamed.
type Entry struct {
	Key
	NodeName string
	Value    string
	Deleted  bool // the attribute was deleted; queries list it with an empty value
	Private  bool
	Pending  bool // the value has not been written to the document yet
	Set      string
	// Utilization is set if the attribute is to be created as a utilization attribute.
	Utilization bool `codec:",omitempty"`
}

// A Table holds the state of transient attributes that is not in the document. The zero value is empty.
type Table struct {
	entries   map[Key]Entry
	dampen    map[string]time.Duration
	names     map[string]nameSummary
	deleted   int // number of entries that only record a deletion
	attrIndex attrIndex
	due       []Key   // entries to be written now
	sorted    []Entry // caches the result of Entries; nil after a change
}

// nameSummary summarizes the table entries for one attribute name across all nodes.
type nameSummary struct {
	nodes   []string // IDs of the nodes that have an entry
	private int      // number of private entries
}

// An Update is a [cib.AttrUpdate] together with the ID of its node.
type Update struct {
	cib.AttrUpdate
	NodeID string
}

// An Effect lists what the caller must do for an update: apply the writes, and start the timers. When a
// timer expires, the caller must call [Table.Expire] for its attribute.
type Effect struct {
	Writes []cib.Request
	Timers []Timer
}

// A Timer is the dampening timer of one attribute.
type Timer struct {
	Name  string
	After time.Duration
}

// Apply applies one update of transient attributes. It calls [Table.Take] and returns the writes that are due.
func (t *Table) Apply(root *etree.Element, up Update) (Effect, error) {
	timers, err := t.Take(root, up)
	if err != nil {
		return Effect{}, err
	}
	return Effect{Writes: t.Writes(root, t.Due()), Timers: timers}, nil
}

func (t *Table) init() {
	if t.entries == nil {
		*t = Load(nil, nil)
	}
}

func (t *Table) put(e Entry) {
	t.drop(e.Key)
	t.entries[e.Key] = e
	t.updateCounts(e, 1)
}

func (t *Table) drop(key Key) {
	if e, had := t.entries[key]; had {
		delete(t.entries, key)
		t.updateCounts(e, -1)
	}
}

func (t *Table) updateCounts(e Entry, by int) {
	t.sorted = nil
	if e.Deleted && !e.Pending {
		t.deleted += by
	}
	n := t.names[e.Name]
	if e.Private {
		n.private += by
	}
	if by > 0 {
		n.nodes = append(n.nodes, e.NodeID)
	} else if at := slices.Index(n.nodes, e.NodeID); at >= 0 {
		n.nodes = slices.Delete(n.nodes, at, at+1)
	}
	if len(n.nodes) == 0 {
		delete(t.names, e.Name)
		return
	}
	t.names[e.Name] = n
}

func (t *Table) forgetDeleted() {
	for key, e := range t.entries {
		if e.Deleted && !e.Pending {
			t.drop(key)
		}
	}
}

// Names returns the names of the attributes that an update affects. For a pattern, those are the node's attributes that
// match it.
func (t *Table) Names(root *etree.Element, up Update) ([]string, error) {
	if !up.Pattern {
		return []string{up.Name}, nil
	}
	if len(up.Name) > MaxPattern {
		return nil, fmt.Errorf("%w: pattern longer than %d bytes", ErrName, MaxPattern)
	}
	re, err := regexp.Compile(up.Name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrName, err)
	}
	var names []string
	for _, a := range t.List(root, "", up.Node) {
		if re.MatchString(a.Name) {
			names = append(names, a.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Pending reports whether any value is waiting to be written.
func (t *Table) Pending() bool {
	for _, e := range t.entries {
		if e.Pending {
			return true
		}
	}
	return false
}

// Forget drops all entries of a node that has left.
func (t *Table) Forget(nodeID string) {
	for k := range t.entries {
		if k.NodeID == nodeID {
			t.drop(k)
		}
	}
	delete(t.attrIndex, nodeID)
}

// ForgetPrivate drops the private attributes of a node.
func (t *Table) ForgetPrivate(nodeID string) {
	for key, e := range t.entries {
		if key.NodeID == nodeID && e.Private {
			t.drop(key)
		}
	}
}

// ForgetPending drops the value of an attribute if it is still waiting to be written.
func (t *Table) ForgetPending(key Key) {
	if t.entries[key].Pending {
		t.drop(key)
	}
}

// Restore copies entries from another table into t. If t is full, Restore only overwrites existing entries and
// adds no new ones.
func (t *Table) Restore(entries []Entry) {
	t.init()
	for _, e := range entries {
		if _, known := t.entries[e.Key]; known || t.hasRoom() {
			t.put(e)
		}
	}
}

// Entries returns all entries, sorted by node and name.
func (t *Table) Entries() []Entry {
	if t.sorted == nil {
		t.sorted = slices.AppendSeq(make([]Entry, 0, len(t.entries)), maps.Values(t.entries))
		sortEntries(t.sorted)
	}
	return slices.Clone(t.sorted)
}

// Dampening returns the stored dampening delay of each attribute that has one.
func (t *Table) Dampening() map[string]time.Duration {
	m := map[string]time.Duration{}
	maps.Copy(m, t.dampen)
	return m
}

// Load creates a table from the results of another table's Entries and Dampening methods.
func Load(entries []Entry, dampen map[string]time.Duration) Table {
	t := Table{
		entries:   map[Key]Entry{},
		dampen:    map[string]time.Duration{},
		names:     map[string]nameSummary{},
		attrIndex: attrIndex{},
	}
	for _, e := range entries {
		t.put(e)
	}
	maps.Copy(t.dampen, dampen)
	return t
}

// List returns the transient attributes. Values in the table override those in the document. An empty name
// or node matches all.
func (t *Table) List(root *etree.Element, name, node string) []cib.Attr {
	t.init()
	found := map[Key]cib.Attr{}
	see := func(st, nv *etree.Element) {
		key := Key{document.ID(st), document.Get(nv, "name")}
		if _, twice := found[key]; nv != nil && !twice {
			found[key] = cib.Attr{Node: document.Get(st, "uname"), Name: key.Name, Value: document.Get(nv, "value")}
		}
	}
	over := func(k Key, e Entry) {
		// The table's entry overrides the document, with one exception. If a deletion has already been written and
		// the attribute has reappeared in the document, use the document's value.
		if _, there := found[k]; !there || !e.Deleted || e.Pending {
			found[k] = cib.Attr{Node: e.NodeName, Name: e.Name, Value: e.Value}
		}
	}
	for st := range document.Children(document.Section(root, "status"), "node_state") {
		if name != "" {
			nv, _ := t.attrIndex.node(root, document.ID(st)).pair(name)
			see(st, nv)
			continue
		}
		for nv := range document.All(document.Child(st, "transient_attributes"), "nvpair") {
			see(st, nv)
		}
	}
	if name != "" {
		for _, id := range t.names[name].nodes {
			over(Key{id, name}, t.entries[Key{id, name}])
		}
	} else {
		for k, e := range t.entries {
			over(k, e)
		}
	}
	var list []cib.Attr
	for _, a := range found {
		if node == "" || strings.EqualFold(a.Node, node) {
			list = append(list, a)
		}
	}
	slices.SortFunc(list, func(a, b cib.Attr) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Node, b.Node))
	})
	return list
}

// applyIncrement evaluates "value++", "value+=n" and "value-=n" against the old value. It returns any other
// value unchanged.
func applyIncrement(value, old string) string {
	rest, ok := strings.CutPrefix(value, "value")
	if !ok {
		return value
	}
	by := 0
	switch {
	case rest == "++":
		by = 1
	case strings.HasPrefix(rest, "+="), strings.HasPrefix(rest, "-="):
		n, err := operation.Number(rest[2:])
		if err != nil {
			return value
		}
		by = n
		if rest[0] == '-' {
			by = -n
		}
	default:
		return value
	}
	base, err := operation.Number(old)
	if err != nil {
		base = 0
	}
	return operation.ScoreText(operation.Sum(base, by))
}
