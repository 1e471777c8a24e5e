// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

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
	list  []Allowed // indexed by Node.serial
	known int
}

// On returns the resource's score and probe mode for a node, or nil if the node has no entry. The
// returned pointer is valid until the Places value is modified.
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
	if n.serial >= len(p.list) {
		list := make([]Allowed, max(nodes, n.serial+1))
		copy(list, p.list)
		p.list = list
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
