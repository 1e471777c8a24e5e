// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
)

// Record returns the lifecycle record of a cluster node.
func (c *Cluster) Record(n *peer.Node) *nodes.Record { return c.Nodes.Get(n.UUID()) }

// HasHistory reports whether the CIB has an operation history for a node, even an empty one.
func (c *Cluster) HasHistory(uuid string) bool {
	return document.Child(c.NodeState(uuid), "lrm") != nil
}

// The Excused method checks whether the fencing of an absent node should be canceled, for example because the node
// has rejoined. It returns the reason for canceling, or "" if the node must still be fenced.
func (c *Cluster) Excused(n *peer.Node) string {
	switch {
	case c.Record(n).Working():
		return n.Name + " is a member of the cluster again"
	case c.Record(n).IsFenced():
		return n.Name + " has been fenced since the request"
	case c.Record(n).ExpectedDown() && c.Fences.ShutDownSinceRequest(n.Name):
		return n.Name + " has rejoined and then shut down since fencing was requested"
	}
	return c.OutOfReach(n)
}

// OutOfReach checks whether the quorum rules forbid this partition to fence a node on its own initiative. It
// returns the reason, or "" if the fencing is allowed. A partition without quorum must not fence nodes outside its
// ring, unless no-quorum-policy is "ignore".
func (c *Cluster) OutOfReach(n *peer.Node) string {
	if n.Ring || c.Quorum.Quorate || c.ignoresQuorum() {
		return ""
	}
	return "this partition has lost quorum, and " + n.Name + " may belong to a quorate partition"
}

// The Recovered method checks whether a node still has to be fenced after an outage of its daemons. It returns the
// reason why fencing has become unnecessary, or "" if the node must still be fenced.
func (c *Cluster) Recovered(n *peer.Node) string {
	switch r := c.Record(n); {
	case r.IsStopped():
		return n.Name + " has shut down cleanly"
	case r.Recovered(c.Now.Mono):
		return "the daemons of " + n.Name + " are working again"
	}
	return ""
}

// AwaitingUnfencing lists the cluster nodes that were fenced from storage or the network and
// have not been unfenced yet. The list is sent to all controllers. If a listed node is running
// resources, that node resets itself.
//
// A node can also lose its disk access without being fenced, and the list omits such a node. That node does not need to
// reset itself, because the CIB still has its resource history. The DC can therefore see which resources are running
// there, and postpones the unfencing until they have stopped.
func (c *Cluster) AwaitingUnfencing() []string {
	var names []string
	for _, n := range c.Peers.All() {
		if c.Record(n).AwaitsUnfencing && (!c.HasHistory(n.UUID()) || c.WasLastCutOff(n.Name)) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (c *Cluster) logTransition(r *nodes.Record, from nodes.State, cause nodes.Input) {
	name, level := r.ID, step.Debug
	if n := c.Peers.ByUUID(r.ID); n != nil && n.Name != "" {
		name = n.Name
	}
	if r.Is(nodes.CrashLooping) {
		level = step.Error
	}
	c.Log(level, "node state changed", "node", name, "from", string(from), "to", string(r.State()), "cause", string(cause))
}
