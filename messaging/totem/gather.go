// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// joinsBeforeAlone is how many join intervals (Config.Join) a node waits for other nodes before it forms a
// single-node ring. The node sends one JOIN packet per interval. One interval is not enough, because the first
// packet might be sent before the network links are up.
const joinsBeforeAlone = 2

// enterGather starts or restarts the negotiation of the next membership.
func (c *Core) enterGather(why string) {
	c.stats.GatherEntered++
	if c.state != Gather {
		c.silence.reset()
	}
	c.setState(Gather, why)
	c.stats.lastToken = 0
	c.next, c.retrans, c.stored, c.loop = nil, nil, nil, nil
	c.originated, c.held = false, false
	c.proc = c.proc.with(c.self)
	for _, n := range c.suspects {
		if c.proc.has(n) {
			c.failed = c.failed.with(n)
		}
	}
	if max(len(c.proc), len(c.failed)) > MaxNodes {
		c.proc, c.failed = nodeSet{c.self}, nil // a faulty member sent bogus node IDs
	}
	c.consensus = nodeSet{c.self}
	c.silence.beginRound(c.now, c.candidates().minus(c.consensus))
	c.stopTimer(TimerToken)
	c.stopTimer(TimerRetransmit)
	c.stopTimer(TimerHold)
	c.stopTimer(TimerMerge)
	c.setTimer(TimerConsensus, c.cfg.Consensus)
	c.startJoin()
	c.checkConsensus()
}

// startJoin sends a JOIN, after a random delay if SendJoin is set.
func (c *Core) startJoin() {
	c.setTimer(TimerJoin, c.cfg.Join)
	if c.cfg.SendJoin > 0 {
		c.setTimer(TimerSendJoin, time.Duration(c.rng.Uint64()%uint64(c.cfg.SendJoin)))
		return
	}
	c.sendJoin()
}

func (c *Core) sendJoin() {
	if c.state != Gather || c.waitsForDisk(c.maxRingSeq+4) {
		return // do not propose a ring until its number is on disk
	}
	c.stats.JoinsSent++
	j := wire.Join{RingSeq: c.ring.Seq, Proc: c.proc, Failed: c.failed, Deaf: c.suspects}
	c.out.send(0, j.Append(make([]byte, 0, j.Size())), false)
}

func (c *Core) onJoinTimer() {
	if c.state != Gather {
		return
	}
	c.joins++
	if silent := c.silence.overdue(c.now, c.cfg.Consensus, c.candidates()); len(silent) > 0 {
		c.stats.ConsensusLost++
		c.failed = c.failed.union(silent)
		c.enterGather("no answer from " + silent.names())
		return
	}
	c.startJoin()
	c.checkConsensus()
}

// onJoin handles another node's membership proposal.
func (c *Core) onJoin(from messaging.NodeID, j *wire.Join) {
	c.stats.JoinsReceived++
	if c.now < c.flushUntil {
		c.stats.Foreign++ // the JOIN is stale: it was queued while this process was paused
		return
	}
	c.observeRingSeq(j.RingSeq)
	c.silence.heard(from)
	repeated := c.reports.of(from).equal(j.Deaf)
	c.reports.update(from, j.Deaf)
	switch c.state {
	case Operational:
		// Ignore the JOIN packet if it lists this node as failed. Also ignore it if it is stale, that is, if a member
		// sent it before the current ring was formed.
		if nodeSet(j.Failed).has(c.self) || (c.memb.has(from) && j.RingSeq < c.ring.Seq) {
			return
		}
		// A node that has restarted sends JOIN packets with a higher ring number. The local node must write that number
		// to its own disk before the two nodes can form a ring. Until that write has completed, ignore the JOIN
		// packets, so that the current ring keeps running. The restarted node keeps retrying, and is admitted after the
		// write.
		if !c.memb.has(from) && (j.Leave || c.waitsForDisk(j.RingSeq+4) || c.penalties.isBlocked(from, c.now) ||
			!c.tryAdmit(from, nodeSet(j.Proc).minus(j.Failed))) {
			return
		}
	case Commit, Recovery:
		if !c.newMemb.has(from) || j.RingSeq < c.ring.Seq {
			return
		}
	}
	c.processJoin(from, j, repeated)
}

// processJoin merges the membership that a JOIN packet proposes into this node's own proposal. The argument
// "repeated" is true if the packet lists the same unreachable nodes as the sender's previous connectivity report.
func (c *Core) processJoin(from messaging.NodeID, j *wire.Join, repeated bool) {
	if j.Leave {
		c.onLeave(from)
		return
	}
	proc, failed := nodeSet(j.Proc), nodeSet(j.Failed)
	changed := false
	switch {
	case c.failed.has(from):
	case c.isAccuserInDoubt(from, failed, repeated):
		// Halve the consensus timeout, because the new ring must form before the members' quorum leases expire. Part of
		// the lease time is already used up: the sender of this JOIN packet has spent about one token timeout on
		// detecting the fault.
		c.shortenTimer(TimerConsensus, c.cfg.Consensus/2)
	default:
		changed = c.mergeJoin(from, proc, failed)
	}
	// Restart the membership negotiation, which broadcasts a JOIN packet. If a negotiation is already in progress,
	// restart it only if this node's proposal has changed. Otherwise two nodes with conflicting proposals would answer
	// each other's JOIN packets forever. With this condition, the two nodes wait for the consensus timeout and then
	// form separate rings.
	if changed || c.state != Gather {
		c.enterGather("join from " + nodeName(from))
	}
	// If this node now proposes the same membership as the sender, count the sender as agreeing, without waiting for
	// another JOIN packet from it.
	if c.state == Gather && proc.equal(c.proc) && failed.equal(c.failed) {
		c.consensus = c.consensus.with(from)
		c.checkConsensus()
	}
}

// onLeave handles a node's announcement that it is leaving.
func (c *Core) onLeave(n messaging.NodeID) {
	if c.announced.has(n) && c.failed.has(n) {
		return // duplicate announcement
	}
	c.announced = c.announced.with(n)
	c.proc, c.failed = c.proc.with(n), c.failed.with(n)
	c.enterGather("leave of " + nodeName(n))
}

// mergeJoin merges another node's proposal into this node's sets of candidates and failed
// nodes, and reports whether those sets changed.
func (c *Core) mergeJoin(from messaging.NodeID, theirProc, theirFailed nodeSet) bool {
	proc, failed := c.proc.union(theirProc), c.failed
	theirs := theirFailed.minus(failed)
	switch {
	case max(len(proc), len(failed)+len(theirs)) > MaxNodes:
		// The merged proposal would list more than MaxNodes nodes. Other nodes reject a JOIN packet with so many nodes
		// as malformed. Discard the sender's proposal, and treat the sender as failed.
		proc, failed = c.proc, failed.with(from)
	case theirs.has(c.self):
		// The sender rejects this node, so the two cannot share a ring.
		failed = failed.with(from)
	case c.memb.has(from):
		failed = failed.union(theirs)
	case len(theirs.minus(c.memb)) < len(theirs) && !c.shouldDropMembers(from, theirProc, theirs):
		// The sender is not a member of this ring, and claims that some members have failed. Do not evict those
		// members: the claim might be wrong, and evicting them would not lead to a larger ring (see
		// shouldDropMembers). Instead, exclude the sender for now, because the sender would keep repeating the
		// claim.
		failed = failed.with(from)
	default:
		failed = failed.union(theirs)
	}
	changed := len(proc) > len(c.proc) || len(failed) > len(c.failed)
	c.proc, c.failed = proc, failed
	return changed
}

// candidates returns the members of the ring that would be formed now.
func (c *Core) candidates() nodeSet { return c.proc.minus(c.failed) }

// checkConsensus creates the next ring if all candidates agree on the membership and this
// node has the lowest ID among them.
func (c *Core) checkConsensus() {
	if c.state != Gather {
		return
	}
	cand := c.candidates()
	if !cand.subsetOf(c.consensus) {
		return
	}
	if c.failedToRecv || len(cand) == 0 {
		c.failedToRecv = false
		c.proc, c.failed = nodeSet{c.self}, nil
		c.createRing(c.proc)
		return
	}
	if cand[0] != c.self {
		return
	}
	if len(cand) == 1 && len(c.failed) == 0 && c.joins < joinsBeforeAlone {
		return
	}
	c.createRing(cand)
}

// onConsensusTimeout restarts the membership negotiation without the nodes that have not
// agreed in time.
//
// If all nodes have agreed, the commit token might merely be late, so the method first waits for one more token
// timeout. The method waits only once. When the extra wait ends, the method is called with the argument "again" set to
// true.
func (c *Core) onConsensusTimeout(why string, again bool) {
	if c.state != Gather {
		return
	}
	cand := c.candidates()
	if cand.subsetOf(c.consensus) && !again {
		c.consensus = nodeSet{c.self}
		c.setTimer(TimerToken, c.cfg.Token)
		return
	}
	c.stats.ConsensusLost++
	for _, n := range cand {
		if !c.consensus.has(n) && n != c.self {
			c.failed = c.failed.with(n)
		}
	}
	c.enterGather(why)
}

// onMergeDetect handles the announcement of another ring.
func (c *Core) onMergeDetect(from messaging.NodeID, m *wire.MergeDetect) {
	c.reports.update(from, m.Deaf)
	if m.Ask {
		c.sendReport()
	}
	ring := m.Ring
	if ring.Seq > wire.MaxRingSeq {
		return
	}
	c.observeRingSeq(ring.Seq)
	if ring == c.ring || ring == c.oldRing {
		return
	}
	c.stats.Foreign++
	for _, dead := range c.deadRings {
		if ring == dead {
			return // stale: this node abandoned that ring, so it no longer exists
		}
	}
	if nodeSet(m.Refused).has(c.self) {
		return // the other ring refuses to admit this node
	}
	switch c.state {
	case Operational:
		if c.memb.has(from) && ring.Seq < c.ring.Seq {
			return // stale
		}
		if !c.memb.has(from) && (c.waitsForDisk(ring.Seq+4) || c.penalties.isBlocked(from, c.now) || !c.tryAdmit(from, m.Members)) {
			return
		}
	case Gather:
		if c.proc.has(from) {
			return
		}
	default:
		return
	}
	if len(c.proc.with(from)) > MaxNodes {
		return
	}
	c.proc = c.proc.with(from)
	c.enterGather("merge detect from " + nodeName(from))
}

// onSuspectDown handles the link layer's report that nodes are dead, so that the protocol
// does not wait for them.
func (c *Core) onSuspectDown(dead []messaging.NodeID) {
	var concerned nodeSet
	for _, n := range dead {
		if n == c.self || n == 0 {
			continue
		}
		c.suspects = c.suspects.with(n)
		c.penalties.cancelEviction(n, c.now, c.cfg.Token)
		if c.isParticipant(n) {
			concerned = concerned.with(n)
		}
	}
	if len(concerned) > 0 {
		c.lossy = 0 // stop fast retransmission: the tokens were lost because a node died
		c.failed = c.failed.union(concerned)
		c.enterGather("links to " + concerned.names() + " are down")
	}
}

// exclude handles an [Exclude] event by forming a new ring without the given members. They may rejoin, but a node
// that is excluded repeatedly is subject to the same backoff as any other evicted node.
func (c *Core) exclude(unfit []messaging.NodeID) {
	out := c.memb.filter(func(n messaging.NodeID) bool { return n != c.self && slices.Contains(unfit, n) })
	if c.state == Operational && len(out) > 0 {
		c.failed = c.failed.union(out)
		c.enterGather("exclusion of " + out.names())
	}
}

// isParticipant reports whether node n is a member of the current ring, or a candidate for the ring
// that is being formed.
func (c *Core) isParticipant(n messaging.NodeID) bool {
	switch c.state {
	case Operational:
		return c.memb.has(n)
	case Gather:
		return c.proc.has(n) && !c.failed.has(n)
	case Commit, Recovery:
		return c.newMemb.has(n)
	}
	return false
}

// onNodeReachable handles the link layer's report that a node has become reachable. It contacts
// the node immediately instead of waiting for the next JOIN or merge detect.
func (c *Core) onNodeReachable(n messaging.NodeID) {
	c.unsuspect(n)
	switch {
	case c.state == Gather:
		c.sendJoin()
	case c.state == Operational && !c.memb.has(n) && c.memb[0] == c.self:
		c.sendMergeDetect()
	case c.state == Operational && !c.memb.has(n) && !c.penalties.isAnyBlocked(c.now):
		// Tell the other nodes that this node can hear node n again, by sending a merge detect packet with a new
		// connectivity report. This is an exception to the rule that only the member with the lowest ID sends
		// merge detect packets.
		c.broadcastMergeDetect(false)
	}
}

// broadcastMergeDetect broadcasts a merge detect packet that announces this ring.
func (c *Core) broadcastMergeDetect(ask bool) {
	m := wire.MergeDetect{Ring: c.ring, Members: c.memb, Deaf: c.suspects, Refused: c.deniedNodes(), Ask: ask}
	c.out.send(0, m.Append(make([]byte, 0, m.Size())), false)
}

func (c *Core) unsuspect(n messaging.NodeID) { c.suspects = c.suspects.minus(nodeSet{n}) }

// sendMergeDetectWithToken sends the next announcement a little early if the token of an idle ring is waking the members
// anyway.
func (c *Core) sendMergeDetectWithToken() {
	if t := c.timers[TimerMerge]; t.armed && c.unchanged > c.cfg.SeqnoUnchanged && t.at-c.now <= c.cfg.Merge/4 {
		c.sendMergeDetect()
	}
}

// sendMergeDetect announces this ring, whether the ring is busy or idle, so that other rings can merge with it.
// Only the representative (the member with the lowest ID) sends the announcement. Announcements from other members
// would not help, because a merge succeeds only if the other ring can hear the representative.
func (c *Core) sendMergeDetect() {
	if c.state != Operational || c.memb[0] != c.self {
		return
	}
	c.setTimer(TimerMerge, c.cfg.Merge)
	if c.penalties.isAnyBlocked(c.now) {
		// Send no merge detect packet, because it would prompt an evicted node to rejoin before its backoff ends.
		return
	}
	c.broadcastMergeDetect(false)
}
