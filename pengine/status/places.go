// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import "slices"

// ProbeMode defines whether a resource is probed on a node.
type ProbeMode uint8

// The values of resource-discovery.
const (
	ProbeAlways ProbeMode = iota
	ProbeNever
	ProbeExclusive
)

// An Allowed holds a resource's placement data for one node: the score and the probe mode.
type Allowed struct {
	Score Score
	// The Why field lists the contributions to the score, oldest first.
	Why   []Reason
	Probe ProbeMode
	known bool
}

// A Reason is one contribution to a score.
type Reason struct {
	Score Score
	Text  string
}

// Places holds a resource's allowed nodes and their scores.
type Places struct {
	list   []Allowed // indexed by Node.serial
	known  int
	shared bool // other resources use the same list, so it must be copied before a change
}

// On returns the resource's score and probe mode for a node, or nil if the node has no entry. The
// returned pointer is valid until the Places value is modified. The caller must not modify the entry, because
// resources can share their entries.
func (p *Places) On(n *Node) *Allowed {
	if n == nil || n.serial >= len(p.list) || !p.list[n.serial].known {
		return nil
	}
	return &p.list[n.serial]
}

// Len returns the number of nodes that have an entry.
func (p *Places) Len() int { return p.known }

// at returns the entry for a node, creating it from the node's defaults if necessary.
func (p *Places) at(n *Node, nodes int) *Allowed {
	if p.shared || n.serial >= len(p.list) {
		list := make([]Allowed, max(nodes, n.serial+1, len(p.list)))
		copy(list, p.list)
		p.list, p.shared = list, false
	}
	a := &p.list[n.serial]
	if !a.known {
		p.known++
		*a = Allowed{Score: n.Base, Probe: n.BaseProbe, known: true}
	}
	return a
}

// put replaces the entry for a node.
func (p *Places) put(n *Node, a Allowed) {
	a.known = true
	*p.at(n, 0) = a
}

// allowByDefault adds an entry for each node that a symmetric cluster allows to a resource and its descendants.
func (r *Resource) allowByDefault() {
	if r.Is(ExclusiveProbes) {
		return
	}
	for _, k := range r.Children {
		k.allowByDefault()
	}
	if r.Allowed.Len() == 0 {
		r.Allowed = r.Cluster.defaultPlaces()
		return
	}
	r.Allowed.addDefaults(r.Cluster.Nodes)
}

func (p *Places) addDefaults(nodes []*Node) {
	for _, n := range nodes {
		if n.BaseProbe != ProbeNever && p.On(n) == nil {
			p.at(n, len(nodes))
		}
	}
}

// defaultPlaces returns the entries with which a resource starts in a symmetric cluster. Few resources ever change
// them, so resources share one list for as long as the defaults of the nodes stay the same.
func (c *Cluster) defaultPlaces() Places {
	if slices.ContainsFunc(c.Nodes, func(n *Node) bool { return !c.defaults.hasDefault(n) }) {
		c.defaults = Places{}
		c.defaults.addDefaults(c.Nodes)
		c.defaults.shared = true
	}
	return c.defaults
}

// hasDefault reports whether the entry for a node is the one that [Places.addDefaults] would create now.
func (p *Places) hasDefault(n *Node) bool {
	a := p.On(n)
	if a == nil {
		return n.BaseProbe == ProbeNever
	}
	return a.Score == n.Base && a.Probe == n.BaseProbe
}

// A NodeSet is a set of nodes. The zero value is empty.
type NodeSet struct{ bits []uint64 }

// Has reports whether the node is in the set.
func (s *NodeSet) Has(n *Node) bool {
	return n != nil && n.serial/64 < len(s.bits) && s.bits[n.serial/64]&(1<<(n.serial%64)) != 0
}

// Empty reports whether the set contains no nodes.
func (s *NodeSet) Empty() bool { return len(s.bits) == 0 }

func (s *NodeSet) add(n *Node) {
	for len(s.bits) <= n.serial/64 {
		s.bits = append(s.bits, 0)
	}
	s.bits[n.serial/64] |= 1 << (n.serial % 64)
}
