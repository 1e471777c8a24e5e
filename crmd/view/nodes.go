// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// Record returns the lifecycle record of a cluster node.
func (c *Cluster) Record(n *peer.Node) *nodes.Record { return c.Nodes.Get(n.UUID()) }

// HasHistory reports whether the CIB has an operation history for a node, even an empty one.
func (c *Cluster) HasHistory(uuid string) bool {
	return document.Child(c.NodeState(uuid), "lrm") != nil
}

// Excused returns why a node that was absent no longer needs fencing, or "" if it still does.
func (c *Cluster) Excused(n *peer.Node) string {
	switch {
	case c.Record(n).Working():
		return n.Name + " is a member of the cluster again"
	case c.Record(n).IsFenced():
		return n.Name + " has been fenced since the request"
	case c.Record(n).ExpectedDown() && c.Fences.ShutDownSinceRequest(n.Name):
		return n.Name + " has returned and shut down since the request"
	}
	return c.OutOfReach(n)
}

// OutOfReach returns why this partition may not fence a node on its own initiative, or "" if it may. A partition
// without quorum may not fence nodes outside its ring, unless it is configured to ignore quorum.
func (c *Cluster) OutOfReach(n *peer.Node) string {
	if n.Ring || c.Quorum.Quorate || c.ignoresQuorum() {
		return ""
	}
	return "this partition has lost quorum, and " + n.Name + " may belong to one that has it"
}

// Recovered returns why a node that had a daemon outage no longer needs fencing, or "" if it still does. Older releases
// do not report outages. While any member runs an older release, the node must therefore be fenced unless
// it has shut down cleanly.
func (c *Cluster) Recovered(n *peer.Node) string {
	switch r := c.Record(n); {
	case r.IsStopped():
		return n.Name + " has shut down cleanly"
	case c.Speakers.Version() >= wire.OutageSince && r.Recovered(c.Now.Mono):
		return "the daemons of " + n.Name + " work again"
	}
	return ""
}

// AwaitingUnfencing lists the cluster nodes that were fenced from storage or the network and have not been unfenced
// since. A node that finds itself on this list resets itself if it is running resources.
//
// Because of that reset, the list omits a node that has lost its disk access without being fenced. Such a node
// does not need a reset. The CIB still has the node's resource history, so the DC knows that it must not unfence
// the node while resources are running there.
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
