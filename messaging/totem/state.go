// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/pack"
)

// AppendState appends the complete state of c to b. A Core that [Restore] creates from the
// result behaves exactly like c.
func (c *Core) AppendState(b []byte) []byte {
	a := archive{b: b}
	c.archive(&a)
	return a.b
}

// Restore creates a Core from the output of [Core.AppendState].
func Restore(state []byte) (*Core, error) {
	a := archive{b: state, load: true}
	var cfg Config
	cfg.archive(&a)
	if a.err != nil {
		return nil, a.err
	}
	c, err := New(cfg)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrArchive, err)
	}
	a.b = state
	c.archive(&a)
	if a.err == nil && (len(a.b) > 0 || !c.isValidState()) {
		a.fail()
	}
	return c, a.err
}

// Digest returns a hash of the whole state, to compare replays of the same events.
func (c *Core) Digest() uint64 {
	h := fnv.New64a()
	h.Write(c.AppendState(nil))
	return h.Sum64()
}

// archive encodes or decodes every field that persists between steps. It omits the fields
// c.out and c.token, which are scratch buffers.
func (c *Core) archive(a *archive) {
	c.cfg.archive(a)
	num(a, &c.now)
	c.stats.archive(a)
	if rng, err := c.rng.MarshalBinary(); err == nil {
		a.bytes(&rng)
		if a.load && (a.err != nil || c.rng.UnmarshalBinary(rng) != nil) {
			a.fail()
		}
	}
	a.flags(&c.started, &c.left, &c.graceUsed, &c.failedToRecv, &c.originated, &c.held, &c.wanted,
		&c.arrived, &c.setRetrans, &c.waitSync, &c.flow.again, &c.patient, &c.takesTurn)
	num(a, &c.state)
	for i := range c.timers {
		t := &c.timers[i]
		a.flags(&t.armed, &t.shell)
		nums(a, &t.at, &t.shellAt)
	}
	nums(a, &c.lastStep, &c.flushUntil, &c.forgiven)
	c.archiveMembership(a)
	c.archiveOrdering(a)
	c.archiveQueues(a)
}

func (c *Core) archiveMembership(a *archive) {
	a.ring(&c.ring, &c.oldRing)
	for i := range c.deadRings {
		a.ring(&c.deadRings[i])
	}
	num(a, &c.deadNext)
	a.nodes(&c.memb, &c.newMemb, &c.transMemb, &c.proc, &c.failed, &c.consensus, &c.announced, &c.suspects)
	nums(a, &c.maxRingSeq, &c.reserved, &c.durable, &c.lastCommitSeq)
	nums(a, &c.joins, &c.diskWait)
	num(a, &c.version)
	c.reports.archive(a)
	c.silence.archive(a)
	nums(a, &c.asked, &c.answered)
	n := a.count(len(c.doubts), MaxNodes)
	if a.load {
		c.doubts = make([]doubt, n)
	}
	for i := range c.doubts {
		num(a, &c.doubts[i].node)
		nums(a, &c.doubts[i].since, &c.doubts[i].last)
	}
	n = a.count(len(c.penalties), MaxNodes)
	if a.load {
		c.penalties = make(penalties, n)
	}
	for i := range c.penalties {
		p := &c.penalties[i]
		num(a, &p.node)
		num(a, &p.count)
		nums(a, &p.since, &p.last, &p.until)
	}
}

func (c *Core) archiveOrdering(a *archive) {
	c.cur = archiveSet(a, c.cur)
	c.next = archiveSet(a, c.next)
	nums(a, &c.tokenSeq, &c.lastSeq, &c.lastAru, &c.lastMine, &c.storedSeq, &c.installSeq)
	nums(a, &c.unchanged, &c.aruCount, &c.flow.sent, &c.flow.backlog, &c.flow.backlogN, &c.flagCount, &c.rotations)
	nums(a, &c.resent, &c.lossy, &c.flow.pace.burst)
	nums(a, &c.flow.pace.measuredAt, &c.flow.pace.shortest)
	nums(a, &c.aruSince, &c.spoke, &c.stayEnd, &c.resentSince, &c.passedAt)
	a.bytes(&c.stored)
	num(a, &c.storedTo)
	a.bytes(&c.loop)
	n := a.count(len(c.retrans), maxUnreleased)
	if a.load {
		c.retrans = make([]uint64, n)
	}
	for i := range c.retrans {
		a.u64(&c.retrans[i])
	}
}

func (c *Core) archiveQueues(a *archive) {
	num(a, &c.quickRun)
	for _, q := range []*pack.Queue{&c.queue, &c.quick, &c.syncQueue} {
		msgs, offset := q.Contents()
		n := a.count(len(msgs), maxQueued)
		if a.load {
			msgs = make([]pack.Item, n)
		}
		for i := range msgs {
			a.u64(&msgs[i].Flow)
			a.bytes(&msgs[i].Body)
		}
		num(a, &offset)
		if a.load && a.err == nil && !q.Refill(msgs, offset) {
			a.fail()
		}
	}
	origins := slices.Sorted(maps.Keys(c.assemblies))
	n := a.count(len(origins), MaxNodes)
	for i := range n {
		var origin messaging.NodeID
		if !a.load {
			origin = origins[i]
		}
		num(a, &origin)
		if a.load {
			c.assemblies[origin] = &pack.Assembly{}
		}
		buf, total, open := c.assemblies[origin].Contents()
		a.bytes(&buf)
		num(a, &total)
		a.flags(&open)
		if a.load {
			c.assemblies[origin].Refill(buf, total, open)
		}
	}
}

// archiveSet encodes or decodes a message set, which may be nil.
func archiveSet(a *archive, s *msgSet) *msgSet {
	there := s != nil
	a.flags(&there)
	if !there {
		return nil
	}
	if a.load {
		s = newMsgSet(messaging.RingID{})
	}
	a.ring(&s.ring)
	nums(a, &s.released, &s.aru, &s.high, &s.delivered)
	if a.load && (s.aru < s.released || s.high < s.aru || s.high-s.released > maxUnreleased ||
		s.delivered < s.released || s.delivered > s.high) {
		a.fail()
		return s
	}
	last := uint64(0) // scan all slots, because those of missing messages hold state too
	for i := uint64(1); i <= uint64(len(s.slots)) && !a.load; i++ {
		if m := s.at(s.released + i); m.packet != nil || m.misses > 0 || m.copied {
			last = i
		}
	}
	n := a.count(int(last), maxUnreleased)
	for i := range uint64(n) {
		m := s.ensureSlot(s.released + 1 + i)
		if m == nil {
			a.fail()
			break
		}
		a.bytes(&m.packet)
		num(a, &m.origin)
		a.flags(&m.recovery, &m.copied)
		num(a, &m.misses)
		num(a, &m.missSince)
	}
	return s
}

func (s *Stats) archive(a *archive) {
	nums(a, &s.TokensReceived, &s.TokensDuplicate, &s.TokensForeign, &s.TokenRetransmits, &s.TokenLost,
		&s.McastSent, &s.McastReceived, &s.McastDuplicate, &s.McastRetransmits, &s.MessagesSent, &s.Delivered,
		&s.JoinsSent, &s.JoinsReceived, &s.GatherEntered, &s.CommitEntered, &s.RecoveryEntered, &s.RingsInstalled,
		&s.HoldCancels, &s.FailedToReceive, &s.ConsensusLost, &s.Pauses, &s.Malformed, &s.Foreign)
	num(a, &s.RotationNanos)
	num(a, &s.lastToken)
}

func (c *Config) archive(a *archive) {
	num(a, &c.Self)
	nums(a, &c.Token, &c.Patience, &c.TokenRetransmit, &c.Hold, &c.Join, &c.SendJoin, &c.Consensus, &c.Merge, &c.MissTime)
	nums(a, &c.TokenRetransmitsBeforeLoss, &c.FailToReceive, &c.SeqnoUnchanged, &c.Window, &c.MaxMessages,
		&c.MissCount, &c.MTU, &c.SendQueue)
	a.flags(&c.NoHoldOnRetransmit, &c.HoldForSync)
	a.u64(&c.Seed)
	nums(a, &c.Speaks.Oldest, &c.Speaks.Newest)
}

// isValidState reports whether a restored state satisfies the invariants that the protocol
// code relies on. The check is needed because the state comes from a file and cannot be
// trusted.
func (c *Core) isValidState() bool {
	ringed := c.state == Operational || c.state == Commit || c.state == Recovery || c.state == Gather
	return ringed && c.cur != nil &&
		(c.state != Operational || c.memb.has(c.self)) &&
		(c.state != Commit && c.state != Recovery || c.newMemb.has(c.self)) &&
		(c.state != Recovery || c.next != nil)
}
