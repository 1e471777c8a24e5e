// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// Match selects which of a resource's names are compared in [Resource.Find].
type Match int

// Flags for [Resource.Find] and [Cluster.FindResource].
const (
	MatchExact    Match = 0
	MatchHistory  Match = 1 << iota // also match the ID used in the operation history
	MatchClone                      // match clone instances by their configured ID
	MatchBasename                   // also match the ID without its instance number
	MatchAnonBasename
)

// Find searches the resource and its descendants, depth first, for a resource ID. It returns the
// first match, or nil.
func (r *Resource) Find(id string, m Match) *Resource {
	if r.matches(id, m) {
		return r
	}
	for _, k := range r.Children {
		if f := k.Find(id, m); f != nil {
			return f
		}
	}
	return nil
}

func (r *Resource) matches(id string, m Match) bool {
	switch {
	case m&MatchClone != 0:
		return r.Top(false).Variant == Clone && (id == r.ID || id == r.XMLID())
	case id == r.ID:
		return true
	case m&MatchHistory != 0 && r.HistoryID != "" && r.HistoryID == id:
		return true
	case m&MatchBasename != 0 || m&MatchAnonBasename != 0 && !r.Is(Unique):
		return StripInstance(r.ID) == id
	}
	return false
}

// FindResource returns the resource that matches id, or nil. If several match, it returns the first
// in the order of Resources, with parents before their children.
func (c *Cluster) FindResource(id string, m Match) *Resource {
	if m&^MatchHistory == 0 {
		for _, r := range c.named[id] {
			if r.matches(id, m) {
				return r
			}
		}
		return nil
	}
	for _, r := range c.Resources {
		if f := r.Find(id, m); f != nil {
			return f
		}
	}
	return nil
}

// Named returns the resources whose ID or history ID is id, in the order of Resources, with parents
// before their children. The caller must not modify the result.
func (c *Cluster) Named(id string) []*Resource { return c.named[id] }

// addTopLevel adds a top-level resource to the cluster.
func (c *Cluster) addTopLevel(r *Resource) {
	r.place = len(c.Resources)
	c.Resources = append(c.Resources, r)
	c.index(r)
}

// sortTopLevel sorts the top-level resources by priority and rebuilds the name index.
func (c *Cluster) sortTopLevel() {
	slices.SortStableFunc(c.Resources, func(a, b *Resource) int { return int(b.Priority) - int(a.Priority) })
	clear(c.named)
	for i, r := range c.Resources {
		r.place = i
		c.index(r)
	}
}

// index adds a resource and its descendants to the name index.
func (c *Cluster) index(r *Resource) {
	r.indexed = true
	c.indexAs(r.ID, r)
	if r.HistoryID != "" && r.HistoryID != r.ID {
		c.indexAs(r.HistoryID, r)
	}
	for i, k := range r.Children {
		k.place = i
		c.index(k)
	}
}

// indexAs adds a resource to the index under one name, keeping the entries in search order.
func (c *Cluster) indexAs(name string, r *Resource) {
	list := c.named[name]
	at := len(list)
	for at > 0 && comesBefore(r, list[at-1]) {
		at--
	}
	if c.named == nil {
		c.named = map[string][]*Resource{}
	}
	c.named[name] = slices.Insert(list, at, r)
}

// setHistoryID sets the ID under which the operation history records the resource. An empty string
// clears that ID.
func (r *Resource) setHistoryID(name string) {
	c, old := r.Cluster, r.HistoryID
	if old == name {
		return
	}
	r.HistoryID = name
	if !r.indexed {
		return
	}
	if old != "" && old != r.ID {
		c.named[old] = slices.DeleteFunc(c.named[old], func(o *Resource) bool { return o == r })
	}
	if name != "" && name != r.ID {
		c.indexAs(name, r)
	}
}

// comesBefore reports whether a depth-first search of all resources visits a before b.
func comesBefore(a, b *Resource) bool {
	for a.depth() > b.depth() {
		if a.Parent == b {
			return false
		}
		a = a.Parent
	}
	for b.depth() > a.depth() {
		if b.Parent == a {
			return true
		}
		b = b.Parent
	}
	for a.Parent != b.Parent {
		a, b = a.Parent, b.Parent
	}
	return a.place < b.place
}

func (r *Resource) depth() (n int) {
	for p := r.Parent; p != nil; p = p.Parent {
		n++
	}
	return n
}

// StripInstance removes the instance number from an ID, so that "db:1" becomes "db".
func StripInstance(id string) string {
	i := len(id)
	for i > 0 && isDigit(id[i-1]) {
		i--
	}
	if i > 1 && i < len(id) && id[i-1] == ':' {
		return id[:i-1]
	}
	return id
}
