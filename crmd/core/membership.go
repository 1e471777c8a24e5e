// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

// The names of this package's timers.
const (
	timerElection = "election"
)

func (c *Core) onGroupJoined(self messaging.MemberID) {
	c.view.Member = self
	c.view.Input(fsa.InPending, "joined the group")

	c.node.GroupJoined()
}

// onGroupLost handles the loss of the connection to the process group. The controller then
// joins the group again.
func (c *Core) onGroupLost() {
	// A restarted messaging daemon is alone in its ring at first. Clear WasQuorate, so that this does not look like a
	// loss of quorum.
	c.view.WasQuorate = false
	const why = "the messaging daemon went away"
	v := c.view
	v.Member, v.Members = messaging.MemberID{}, nil
	c.joinRequested = false
	for _, n := range v.Peers.All() {
		n.Member = messaging.MemberID{}
	}
	v.Round, v.Rounds = "", v.Rounds+1
	v.Roll.Disconnect()
	v.Terms.Enter("", nil)
	v.Fences.ForgetJobs()
	c.guard.GroupLost()
	c.devices.DoubtAccess()
	v.Election.Begin("", nil)
	c.setDC(messaging.MemberID{}, why)
	v.Input(fsa.InError, why)
	c.node.GroupLost()
}

// onConfigChange handles a change in the membership of the controllers' process group.
func (c *Core) onConfigChange(cc *messaging.ConfigChange) {
	v := c.view
	if v.Ring != cc.Ring {
		v.RingSince = v.Now.Mono
	}
	v.Speakers.Members(cc.Members)
	c.enterRound(cc)
	v.Ring, v.Members = cc.Ring, slices.Clone(cc.Members)
	for _, l := range cc.Left {
		c.onMemberLeft(l)
	}
	for _, m := range cc.Members {
		n := v.Peers.Get(m.Node)
		n.Seen = true
		if n.Member != (messaging.MemberID{}) && n.Member.Client < m.Client {
			// The node has a new controller, although the exit of the previous one has not been reported yet.
			c.onMemberLeft(messaging.MemberChange{Member: n.Member, Reason: messaging.ReasonProcDown})
		}
		if n.Member.Client <= m.Client {
			n.Arrive(v.Now.Mono, m)
		}
	}
	if len(cc.Joined) > 0 {
		c.beginRound(v.Round)
	} else {
		c.shrinkRound()
	}
	c.guard.GroupChanged()
	c.node.GroupChanged()
	if c.dc != nil {
		c.dc.OnRound()
	}
}

// onMemberLeft handles a controller that has left the group.
func (c *Core) onMemberLeft(l messaging.MemberChange) {
	v := c.view
	n := v.Peers.Get(l.Member.Node)
	if n.Member != l.Member {
		return
	}
	wasLooping := v.IsCrashLooping(n)
	n.Depart(v.Now.Mono, l.Reason, v.Cfg.Grace)
	if v.IsCrashLooping(n) && !wasLooping {
		v.Log(step.Error, "treating a node as lost because its controller keeps dying", "node", n.Name)
	}
	c.calls.NodeGone(n)
	if l.Member == v.DC {
		c.setDC(messaging.MemberID{}, "DC "+n.Name+" left")
		v.Input(fsa.InElection, "the DC left")
	}
	if c.dc != nil {
		c.dc.MemberLeft(l.Member, n, l.Reason)
	}
}

// remainingQuorum returns the nodes that have stayed in this node's ring ever since the ring last had quorum. The
// first argument is the result of the previous call, which is stored in [view.Cluster.LastQuorum]. The second
// argument is the new quorum view.
func remainingQuorum(last []messaging.NodeID, q messaging.QuorumView) []messaging.NodeID {
	var ids []messaging.NodeID
	for _, n := range q.Nodes {
		if n.Member && (q.Quorate || slices.Contains(last, n.ID)) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// leftThroughFencing reports whether nodes have left the ring, and the cluster was fencing all of them. A loss of quorum
// that the cluster has caused in this way must not trigger no-quorum-policy=fence. If a fencing takes longer than a boot,
// each round of fencings would otherwise restore quorum briefly and then cause the next round.
func (c *Core) leftThroughFencing(left []*peer.Node) bool {
	v := c.view
	return len(left) > 0 && !slices.ContainsFunc(left, func(n *peer.Node) bool {
		return !v.Fences.TakesDown(n.Name) && (n.HasExited || !v.Roll.IsDown(view.Machine(n)))
	})
}

// onQuorum handles a new quorum view.
func (c *Core) onQuorum(q messaging.QuorumView) {
	v := c.view
	if !slices.ContainsFunc(q.Nodes, func(n messaging.Node) bool { return n.Member }) {
		// A messaging daemon that has just started has no ring yet, and does not even list its own node as a
		// member. Such a view means that the quorum state is unknown, not that quorum has been lost.
		v.HaveQuorum = false
		return
	}
	before, had, known, names := v.Quorum, v.Quorum.Quorate, v.HaveQuorum, c.nodeNames()
	left, entered := c.setRingView(q)
	v.Quorum, v.HaveQuorum = q, true
	v.WasQuorate = v.WasQuorate || q.Quorate
	v.LastQuorum = remainingQuorum(v.LastQuorum, q)
	if !known && v.Member != (messaging.MemberID{}) {
		c.node.GroupJoined()
	}
	if known && !had && q.Quorate && len(entered) > 0 {
		v.QuorumByMerge = peer.MarkAt(v.Now.Mono)
	}
	if !v.MissesNode() {
		v.QuorumByMerge = peer.Mark{}
	}
	if had && !q.Quorate {
		v.WasQuorate = !c.leftThroughFencing(left)
		c.node.QuorumLost()
	}
	if n := v.Peers.Get(v.Cfg.Self); n.Name == "" {
		n.Name = v.Cfg.Name
	}
	c.learnAbsentNodes()
	for _, n := range left {
		v.Log(step.Warn, "node left the ring", "node", n.Name, "id", n.ID)
		v.Tell(alerts.NodeEvent(n.Name, uint32(n.ID), "lost"))
		n.LeaveRing(v.Now.Mono, q.Ring.Seq)
		v.Fences.ResetFailures(n.Name)
		if c.dc != nil {
			c.dc.NodeGone(n, messaging.ReasonNodeDown)
		}
	}
	for _, n := range v.Peers.All() {
		if known && c.isNewcomer(n, names) {
			v.Roll.Introduce(view.Machine(n))
		}
		if !had && q.Quorate && !n.Ring {
			n.Isolated = peer.MarkAt(v.Now.Mono) // The node may have had quorum until now.
		}
	}
	c.restartIfInterrupted(before)
	for _, n := range entered {
		v.Log(step.Info, "node entered the ring", "node", n.Name, "id", n.ID)
		v.Tell(alerts.NodeEvent(n.Name, uint32(n.ID), "member"))
		n.EnterRing(v.Now.Mono)
	}
	if c.dc != nil {
		c.dc.SyncQuorum()
		c.dc.SyncNodeStates()
	}
	c.warnIfNoFencing()
}

// learnAbsentNodes completes the peer cache from the CIB. It adds the nodes that are listed only in the CIB, and fills
// in missing node names. The controller can then track the state of every cluster node, and can find a fencing target
// by name. If a remote node now has the name of a removed cluster node, the method also forgets that cluster node.
func (c *Core) learnAbsentNodes() {
	v := c.view
	listed := document.Section(v.Root, "nodes")
	v.Peers.NameAbsentNodes(func(uuid string) string {
		return document.Get(document.ChildWith(listed, "node", "id", uuid), "uname")
	})
	if !v.HaveQuorum {
		return // The ring has not reported its nodes yet.
	}
	names := map[messaging.NodeID]string{}
	for entry := range document.Children(listed, "node") {
		id, err := strconv.ParseUint(document.ID(entry), 10, 32)
		if n := v.Peers.Find(messaging.NodeID(id)); err != nil || id == 0 || n != nil && n.Configured {
			continue
		}
		if name := document.Get(entry, "uname"); name != "" && v.Remote(name) == "" {
			names[messaging.NodeID(id)] = name
		}
	}
	v.Peers.SetStored(names)
	c.releaseNamesOfRemotes()
}

// warnIfNoFencing warns once if a two-node cluster has no fencing, because both nodes would run
// the resources after a network split.
func (c *Core) warnIfNoFencing() {
	v := c.view
	unfenced := v.Root != nil && slices.Contains(v.Quorum.Flags, "2Node") && !v.Options.Bool("stonith-enabled")
	if unfenced && !c.warnedNoFencing {
		v.Log(step.Warn, "two_node is set but fencing is disabled, "+
			"so both nodes will run the resources after a network split; set up fencing, or use a quorum device")
	}
	c.warnedNoFencing = unfenced
}
