// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/messaging"
)

// A Node is this controller's record of a cluster node.
type Node struct {
	Liveness

	ID         messaging.NodeID
	Name       string
	Configured bool               // the node is in the nodelist of corosync.conf
	Ring       bool               // the node is a member of the ring
	Member     messaging.MemberID // the node's controller in the process group, or zero if there is none
	JoinedRing uint64             // see [messaging.Node.JoinedRing]
	Seen       bool               // the node has been in the ring at some time since this controller started

	listedName   string // the name in the nodelist; Name differs if the node later reported another name
	nameIsStored bool   // Name comes from [Cache.NameAbsentNodes], and the ring has not confirmed it
}

// UUID returns the node's ID in the CIB.
func (n *Node) UUID() string { return strconv.FormatUint(uint64(n.ID), 10) }

// Online reports whether the node is in the ring and its controller is in the process group.
func (n *Node) Online() bool { return n.Ring && n.Member != (messaging.MemberID{}) }

// A Cache holds the known nodes.
type Cache struct {
	nodes map[messaging.NodeID]*Node
}

// New returns an empty cache.
func New() *Cache { return &Cache{nodes: map[messaging.NodeID]*Node{}} }

// Get returns the node with the given ID, and creates it if it is unknown.
func (c *Cache) Get(id messaging.NodeID) *Node {
	n := c.nodes[id]
	if n == nil {
		n = &Node{ID: id}
		c.nodes[id] = n
	}
	return n
}

// Find returns the node with the given ID, or nil if it is unknown.
func (c *Cache) Find(id messaging.NodeID) *Node { return c.nodes[id] }

// ByName returns the node with the given name, ignoring case, or nil if there is none.
func (c *Cache) ByName(name string) *Node {
	for _, n := range c.All() {
		if strings.EqualFold(n.Name, name) {
			return n
		}
	}
	return nil
}

// ByUUID returns the node with the given CIB ID, or nil if there is none.
func (c *Cache) ByUUID(uuid string) *Node {
	id, err := strconv.ParseUint(uuid, 10, 32)
	if err != nil {
		return nil
	}
	return c.nodes[messaging.NodeID(id)]
}

// ByMember returns the node on which a controller runs, or nil if there is none.
func (c *Cache) ByMember(m messaging.MemberID) *Node {
	if n := c.nodes[m.Node]; n != nil && n.Member == m {
		return n
	}
	return nil
}

// Remove forgets a node.
func (c *Cache) Remove(id messaging.NodeID) { delete(c.nodes, id) }

// All returns all nodes, sorted by ID.
func (c *Cache) All() []*Node {
	list := make([]*Node, 0, len(c.nodes))
	for _, n := range c.nodes {
		list = append(list, n)
	}
	slices.SortFunc(list, func(a, b *Node) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// dropDuplicateNames removes a stale node if a node with another ID now has the same name. This happens when a machine
// is replaced or renumbered.
func (c *Cache) dropDuplicateNames(listed map[messaging.NodeID]bool) {
	for id := range listed {
		for old, n := range c.nodes {
			if _, still := listed[old]; !still && !n.Ring && n.Name != "" && strings.EqualFold(n.Name, c.nodes[id].Name) {
				delete(c.nodes, old)
			}
		}
	}
}

// SetStored updates the cache with the nodes that the CIB lists. The argument maps node IDs to node names.
// SetStored adds each unknown node, unless another node already has the same name. It removes the nodes that
// neither the ring nor the CIB knows.
//
// The ring alone is not a sufficient source. It does not report a node that is absent and also missing from the
// nodelist, but such a node might still run resources.
func (c *Cache) SetStored(names map[messaging.NodeID]string) {
	maps.DeleteFunc(c.nodes, func(_ messaging.NodeID, n *Node) bool { return !n.Configured && !n.Seen })
	for _, id := range slices.Sorted(maps.Keys(names)) {
		if c.nodes[id] == nil && c.ByName(names[id]) == nil {
			c.nodes[id] = &Node{ID: id, Name: names[id], nameIsStored: true}
		}
	}
}

// NameAbsentNodes takes the names of absent nodes from the CIB if the ring has reported no names for those nodes.
// The ring lacks these names if the nodelist has only IP addresses. The callback returns the CIB's name for a node
// ID, or "".
//
// A name from the CIB is skipped if another node currently has that name. The ring's names can change, so call
// NameAbsentNodes after each [Cache.SetView].
func (c *Cache) NameAbsentNodes(stored func(uuid string) string) {
	unnamed := slices.DeleteFunc(c.All(), func(n *Node) bool { return n.Ring || n.Name != "" && !n.nameIsStored })
	for _, n := range unnamed {
		n.Name, n.nameIsStored = "", false
	}
	for _, n := range unnamed {
		if name := stored(n.UUID()); name != "" && c.ByName(name) == nil {
			n.Name, n.nameIsStored = name, true
		}
	}
}

// SetView updates the cache with the ring's membership and the names in the nodelist. It returns the nodes that
// left the ring and those that entered it.
func (c *Cache) SetView(v messaging.QuorumView) (left, entered []*Node) {
	member := map[messaging.NodeID]bool{}
	for _, vn := range v.Nodes {
		n := c.Get(vn.ID)
		n.Configured, n.JoinedRing = true, vn.JoinedRing
		if vn.Name != "" && vn.Name != n.listedName {
			n.Name, n.listedName, n.nameIsStored = vn.Name, vn.Name, false
		}
		member[vn.ID] = vn.Member
	}
	c.dropDuplicateNames(member)
	for _, n := range c.All() {
		switch {
		case n.Ring && !member[n.ID]:
			n.Ring, n.JoinedRing = false, 0
			left = append(left, n)
		case !n.Ring && member[n.ID]:
			n.Ring, n.Seen = true, true
			entered = append(entered, n)
		}
	}
	return left, entered
}
