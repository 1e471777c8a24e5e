// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// The names of this package's timers.
const (
	timerElection  = "election"
	timerGrace     = "grace"
	timerReports   = "fencing reports"
	timerCrashLoop = "crash loop"
)

func (c *Core) onGroupJoined(self messaging.MemberID) {
	c.view.Member = self
	c.view.Input(fsa.InPending, "joined the group")
	c.view.SendHeldAnswers()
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
		v.Record(n).Apply(nodes.GroupLost, v.Now.Mono)
	}
	c.distrustRecords()
	c.node.DoubtAccess()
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
		switch {
		case v.Quorum.Quorate && !c.keptQuorum(cc.Left):
			c.noteMissedQuorum()
			if len(cc.Joined) > 0 {
				v.RejoinedRing = cc.Ring.Seq
			}
			// This handles departed controllers. The method onQuorum handles departed nodes that had no controller.
			if len(cc.Left) > 0 {
				c.node.NoteMissedOrders()
			}
		case len(cc.Joined) > 0 && (!v.Quorum.Quorate || v.MayHaveRivals()):
			// The new members might have had quorum while they were separated from this node. Record that
			// possibility now, without waiting for the quorum view of the merged ring. The result of a fence
			// device can arrive before that view.
			v.RejoinedRing = cc.Ring.Seq
			v.Fences.NoteMissedQuorum()
			c.node.DoubtAccess()
		}
	}
	c.node.NoteReturningMembers(cc)
	v.Ring, v.Members = cc.Ring, slices.Clone(cc.Members)
	v.Speakers.Members(cc.Members)
	v.FenceConfig.KeepOnly(cc.Members)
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
			n.Member = m
			c.setController(n)
		}
	}
	if len(cc.Joined) > 0 {
		// Mark all earlier fence device results as outdated. A fencing target might have been alive in the partition
		// from which the new members come.
		v.Fences.Outdate("")
		c.beginRound(roundName(cc))
	} else {
		c.shrinkRound()
	}
	c.reviewReports()
	if c.dc != nil {
		c.dc.SyncNodeStates()
	}
}

// onMemberLeft handles a controller that has left the group.
func (c *Core) onMemberLeft(l messaging.MemberChange) {
	v := c.view
	n := v.Peers.Get(l.Member.Node)
	if n.Member != l.Member {
		return
	}
	n.Member = messaging.MemberID{}
	c.calls.NodeGone(n)
	if l.Reason == messaging.ReasonLeave && c.isStillLost(n) {
		l.Reason = messaging.ReasonProcDown
	}
	in := nodes.ControllerDied
	switch l.Reason {
	case messaging.ReasonLeave:
		in = nodes.ControllerExited
	case messaging.ReasonNodeDown:
		in = nodes.ControllerUnreachable
	}
	r := v.Record(n)
	wasUnconfirmed, wasLooping := r.Is(nodes.Unconfirmed), r.Is(nodes.CrashLooping)
	r.Depart(in, v.Now.Mono)
	if r.Is(nodes.Restarting) {
		// The controller might still be running, and might only have lost its messaging daemon. In that case the
		// controller will return, and the fence agents that it started might still be running.
		v.Fences.Interrupted(n.Name, v.Now.Mono+v.Cfg.Grace)
	} else {
		v.Fences.Lost(n.Name)
	}
	c.noteIdleNodes()
	if r.Is(nodes.Detached, nodes.Stopped) {
		v.Fences.NoteShutdown(n.Name)
	}
	c.setGraceTimer()
	if l.Member == v.DC {
		c.setDC(messaging.MemberID{}, "DC "+n.Name+" left")
		v.Input(fsa.InElection, "the DC left")
	}
	if !wasLooping {
		c.checkCrashLoop(n)
	}
	if c.dc != nil {
		c.dc.MemberLeft(l.Member, n, l.Reason)
	}
	if c.confirmLateFencing(n) || wasUnconfirmed {
		c.notifyIfDown(n)
	}
}

// isStillLost reports whether a node must still be treated as lost although it has returned.
// This is the case if the node had active resources when it was lost, and has not completed
// its join yet.
//
// Resources might be left from an earlier boot of a lost node. A clean exit of the node's new controller does not prove
// that those resources have stopped, so the caller treats the exit like a crash. The node then stays lost, as if it had
// never returned.
func (c *Core) isStillLost(n *peer.Node) bool {
	v := c.view
	r := v.Record(n)
	return r.Is(nodes.Member) && r.Away() && v.Runs(n.UUID()) && document.Get(v.NodeState(n.UUID()), "expected") == "member"
}

// setGraceTimer sets the timer for the grace period that ends first.
func (c *Core) setGraceTimer() {
	v := c.view
	var next time.Duration
	for _, r := range v.Nodes.All() {
		if left := r.GraceLeft(v.Now.Mono, v.Cfg.Grace); left > 0 && (next == 0 || left < next) {
			next = left
		}
	}
	if next > 0 {
		v.Emit(step.SetTimer{Name: timerGrace, At: v.Now.Mono + next})
	}
}

// onGraceExpired handles the end of a grace period. If a node's controller has not restarted by then, this node stops
// waiting for that controller.
func (c *Core) onGraceExpired() {
	v := c.view
	for _, n := range v.Peers.All() {
		if v.Record(n).GraceExpired(v.Now.Mono, v.Cfg.Grace) && c.dc != nil {
			c.dc.ControllerLost(n)
		}
	}
	c.setGraceTimer()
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
		return !v.Fences.TakesDown(n.Name) && !v.Record(n).Is(nodes.Unconfirmed, nodes.Fenced)
	})
}

// reenteredNodes returns the nodes that are members in two successive quorum views, but were absent in between.
func reenteredNodes(before, after messaging.QuorumView) []messaging.NodeID {
	var ids []messaging.NodeID
	for _, n := range after.Nodes {
		if n.Member && slices.ContainsFunc(before.Nodes, func(was messaging.Node) bool {
			return was.ID == n.ID && was.Member && was.JoinedRing != n.JoinedRing
		}) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// noteUnusedNodes records on which members no controller has run since they booted. That can confirm a fencing.
func (c *Core) noteUnusedNodes(q messaging.QuorumView) {
	for _, n := range q.Nodes {
		c.view.Record(c.view.Peers.Get(n.ID)).SetUnused(n.Unused)
	}
	if slices.ContainsFunc(q.Nodes, func(n messaging.Node) bool { return n.Unused }) {
		c.reviewReports()
	}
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
	had, known, isNewRing := v.Quorum.Quorate, v.HaveQuorum, v.Quorum.Ring != q.Ring
	reentered := reenteredNodes(v.Quorum, q)
	left, entered := c.setRingView(q)
	v.Quorum, v.HaveQuorum = q, true
	v.WasQuorate = v.WasQuorate || q.Quorate
	v.LastQuorum = remainingQuorum(v.LastQuorum, q)
	if !known && v.Member != (messaging.MemberID{}) {
		c.node.GroupJoined()
	}
	if known && !had && q.Quorate && len(entered) > 0 {
		v.QuorumByMerge = nodes.MarkAt(v.Now.Mono)
	}
	if !v.MissesNode() {
		v.QuorumByMerge = nodes.Mark{}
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
		wasUnconfirmed := v.Record(n).Is(nodes.Unconfirmed)
		v.Record(n).Depart(nodes.RingLeft, v.Now.Mono)
		v.Fences.Lost(n.Name)
		v.Fences.ResetFailures(n.Name)
		if c.dc != nil {
			c.dc.NodeGone(n, messaging.ReasonNodeDown)
		}
		if c.confirmLateFencing(n) || wasUnconfirmed {
			c.notifyIfDown(n)
			c.reviewReports()
		}
	}
	switch {
	case !q.Quorate:
		c.distrustRecords()
	case !had, isNewRing && !c.keptQuorum(nil):
		c.noteMissedQuorum()
		if !had || c.hasOldMemberWithoutController(entered) {
			c.node.NoteMissedOrders()
		}
	}
	for _, n := range entered {
		v.Log(step.Info, "node entered the ring", "node", n.Name, "id", n.ID)
		v.Tell(alerts.NodeEvent(n.Name, uint32(n.ID), "member"))
		v.Record(n).Apply(nodes.RingEntered, v.Now.Mono)
	}
	for _, id := range reentered {
		v.Record(v.Peers.Get(id)).Apply(nodes.RingReentered, v.Now.Mono)
	}
	c.noteUnusedNodes(q)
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
