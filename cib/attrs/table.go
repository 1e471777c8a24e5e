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

// Bounds of the table and of an update.
const (
	MaxEntries = 100_000
	MaxDampen  = 10_000 // attributes whose dampening is kept
	MaxPattern = 1 << 10
	MaxName    = 1 << 10
	MaxValue   = 1 << 20
)

// Errors of Update.
var (
	ErrNode = errors.New("attrs: node is unknown")
	ErrName = errors.New("attrs: invalid attribute name")
	ErrFull = errors.New("attrs: too many attributes")
)

// Key names one attribute of one node.
type Key struct {
	NodeID, Name string
}

// An Entry is what the table remembers of one attribute of one node. It is
// encoded between nodes: fields may be added.
type Entry struct {
	Key
	NodeName string
	Value    string
	Deleted  bool // it was there, and queries answer ""
	Private  bool
	Pending  bool // waits to be written
	Set      string
	// Utilization: it is made as a utilization attribute.
	Utilization bool `codec:",omitempty"`
}

// A Table is the attribute manager's memory. The zero value is empty.
type Table struct {
	entries map[Key]Entry
	dampen  map[string]time.Duration
	names   map[string]named
	deleted int // entries that say of an attribute that it was deleted, and no more
	spots   spots
	due     []Key // to be written now
}

// named is where the table has entries of one name.
type named struct {
	nodes   []string // by id
	private int      // how many of them are private
}

// An Update is an update with its node resolved.
type Update struct {
	cib.AttrUpdate
	NodeID string
	// Old carries the update out as the first release does, which takes part in the
	// cluster: each update is a write of its own, and each makes the nature of its attribute.
	Old bool `codec:"-"`
}

// An Effect is what an update asks for: writes to the document, and timers for
// attributes after which [Table.Flush] is to be called for them.
type Effect struct {
	Writes []cib.Request
	Timers []Timer
}

// A Timer is the dampening of one attribute.
type Timer struct {
	Name  string
	After time.Duration
}

// Apply carries out one update of transient attributes: [Table.Take] and what is due.
func (t *Table) Apply(root *etree.Element, up Update) (Effect, error) {
	if up.Old {
		return t.applyOld(root, up)
	}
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
	t.count(e, 1)
}

func (t *Table) drop(key Key) {
	if e, had := t.entries[key]; had {
		delete(t.entries, key)
		t.count(e, -1)
	}
}

func (t *Table) count(e Entry, by int) {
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

// matching gives the names of the node's attributes that a pattern matches.
func (t *Table) matching(root *etree.Element, up Update) ([]string, error) {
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

// Flush gives the writes of all waiting values of the attribute, of all
// attributes if the name is "".
func (t *Table) Flush(root *etree.Element, name string) []cib.Request {
	var writes []cib.Request
	for _, e := range t.Entries() {
		if e.Pending && (name == "" || e.Name == name) {
			writes = append(writes, write(root, e)...)
			e.Pending = false
			t.keep(e)
		}
	}
	return writes
}

// Pending tells whether any value waits.
func (t *Table) Pending() bool {
	for _, e := range t.entries {
		if e.Pending {
			return true
		}
	}
	return false
}

// Forget drops what is remembered of a node, which left.
func (t *Table) Forget(nodeID string) {
	for k := range t.entries {
		if k.NodeID == nodeID {
			t.drop(k)
		}
	}
	delete(t.spots, nodeID)
}

// ForgetPrivate drops the private attributes of a node.
func (t *Table) ForgetPrivate(nodeID string) {
	for key, e := range t.entries {
		if key.NodeID == nodeID && e.Private {
			t.drop(key)
		}
	}
}

// Restore adds entries that another table had, as far as there is space.
func (t *Table) Restore(entries []Entry) {
	t.init()
	for _, e := range entries {
		if _, known := t.entries[e.Key]; known || t.space() {
			t.put(e)
		}
	}
}

// Entries gives what is remembered, sorted by node and name.
func (t *Table) Entries() []Entry {
	all := make([]Entry, 0, len(t.entries))
	for _, e := range t.entries {
		all = append(all, e)
	}
	sortEntries(all)
	return all
}

// Dampening gives the kept dampening of each attribute that has one.
func (t *Table) Dampening() map[string]time.Duration {
	m := map[string]time.Duration{}
	maps.Copy(m, t.dampen)
	return m
}

// Load makes a table of what Entries and Dampening of another one gave.
func Load(entries []Entry, dampen map[string]time.Duration) Table {
	t := Table{entries: map[Key]Entry{}, dampen: map[string]time.Duration{}, names: map[string]named{}, spots: spots{}}
	for _, e := range entries {
		t.put(e)
	}
	maps.Copy(t.dampen, dampen)
	return t
}

// List gives the transient attributes, those of the document with those of the
// table over them. Empty name or node match all.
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
		if _, there := found[k]; !there || !e.Deleted || e.Pending { // else somebody wrote it to the document since
			found[k] = cib.Attr{Node: e.NodeName, Name: e.Name, Value: e.Value}
		}
	}
	for st := range document.Children(document.Section(root, "status"), "node_state") {
		if name != "" {
			nv, _ := t.spots.node(root, document.ID(st)).pair(name)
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

// counted evaluates value++, value+=n and value-=n.
func counted(value, old string) string {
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
