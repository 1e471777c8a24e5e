// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"time"
)

// Timing defaults.
const (
	DefaultInterval = 500 * time.Millisecond
	DefaultMisses   = 6
	// MinMisses is the smallest value of Config.Misses that leaves enough time to elect a
	// leader.
	MinMisses = 4
	// driftDivisor sets the margin for clock drift. Waiting times are extended by 1/64 of their
	// length.
	driftDivisor = 64
)

// Config configures a node's use of the quorum disk.
type Config struct {
	Node    uint32
	Nodes   []uint32 // all nodes, including this one
	Cluster string
	Boot    uint64 // must differ for each start of the daemon
	// Each node regularly writes to its own slot on the disk. Interval is the time between these writes. Misses is the
	// number of missed writes after which a node counts as gone.
	Interval time.Duration
	Misses   int
}

// leaseDuration returns the length of a leader's lease on the quorum disk. The package comment
// calls this length T.
func (c *Config) leaseDuration() time.Duration { return c.Interval * time.Duration(c.Misses) }

// maxIOTime returns the time limit for a disk write. A slower write counts as failed. The package
// comment calls this limit D.
func (c *Config) maxIOTime() time.Duration { return c.leaseDuration() / 4 }

// takeoverDelay returns how long the leader block must stay unchanged before a node may take over as leader. After this
// delay, the old leader's lease has certainly expired.
func (c *Config) takeoverDelay() time.Duration {
	t := c.leaseDuration() + c.maxIOTime()
	return t + t/driftDivisor
}

// Failover returns the maximum time from a leader's failure until the next leader takes
// over, on a disk that responds quickly.
func (c *Config) Failover() time.Duration { return c.takeoverDelay() + 2*c.maxIOTime() + 6*c.Interval }

// A Core is the quorum disk state of one node. It is not safe for concurrent use.
type Core struct {
	cfg   Config
	ids   []uint32 // sorted
	index int
	list  uint64
	now   time.Duration
	out   []Action

	ring    Ring
	ringAt  time.Duration // when the ring was reported
	known   bool
	decided bool
	cast    bool
	pass    bool
	evicted bool
	seq     uint64
	failing bool // a disk failure has been reported

	lastRead time.Duration // start of the previous read
	term     uint64        // the highest term seen
	reads    int
	leader   blockState
	slots    []blockState

	// The state of this node's leadership.
	leading bool
	chosen  Ring          // the ring that gets the disk's vote, even if this node has left that ring
	until   time.Duration // when the lease expires
	claimed uint64        // Seq of the pending claim, or 0
	claimAt time.Duration // start of the claim's write
	verify  time.Duration // earliest time to verify the claim; 0 while it is being written
	// yieldsUntil is the end of a period in which this node does not try to become the quorum disk's leader. The field
	// is set when this node's disk access has been too slow to claim or keep the leadership.
	yieldsUntil time.Duration
}

// blockState holds the last known content of a block.
type blockState struct {
	raw     fingerprint // fingerprint of the block's bytes
	rec     record
	ok      bool
	since   time.Duration // end of the read that first returned this content
	trusted time.Duration // start of the last read that returned the previous content
	changed bool          // the value is known to have been written recently
}

// New creates the quorum disk state machine for one node.
func New(cfg Config) *Core {
	if cfg.Interval <= 0 {
		cfg.Interval = DefaultInterval
	}
	if cfg.Misses < MinMisses {
		cfg.Misses = DefaultMisses
	}
	c := &Core{cfg: cfg, ids: slices.Sorted(slices.Values(cfg.Nodes)), pass: true}
	c.ids = c.ids[:min(len(c.ids), MaxNodes)]
	c.index = slices.Index(c.ids, cfg.Node)
	c.slots = make([]blockState, len(c.ids))
	h := fnv.New64a()
	for _, id := range c.ids {
		_, _ = h.Write(binary.BigEndian.AppendUint32(nil, id))
	}
	c.list = h.Sum64()
	return c
}

// Step processes one event and returns the resulting actions.
func (c *Core) Step(now time.Duration, ev Event) []Action {
	c.now, c.out = now, nil
	c.expire() // check for an expired lease first, so that no event is handled under an expired lease
	switch ev := ev.(type) {
	case *Ring:
		if !c.known || ev.Rep != c.ring.Rep || ev.Seq != c.ring.Seq {
			c.ring, c.known, c.decided, c.cast = *ev, true, false, false
			c.ringAt = now
		}
	case *Stalled:
		c.vote(false)
		c.known, c.leading, c.claimed = false, false, 0
	case *Checked:
		c.pass, c.ring.Checking = ev.Pass, false
	case *Read:
		c.onRead(ev)
	case *Wrote:
		c.onWriteDone(ev)
	}
	c.expire()
	return c.out
}

func (c *Core) emit(a Action) { c.out = append(c.out, a) }

// Deadline returns the time at which the caller must send the next [Ticked] event. The boolean result is false if
// no Ticked event is needed.
func (c *Core) Deadline() (at time.Duration, ok bool) {
	// A node that is still waiting for the disk's vote needs a deadline too. After a ring
	// change, the node keeps the previous ring's quorum during that wait, so the wait must not
	// last forever.
	waits := c.known && !c.decided && c.reads > 0
	switch {
	case !c.cast && !waits:
		return 0, false
	case c.leading:
		return c.until, true
	case waits:
		return c.earliestTakeover(), true
	}
	return min(c.trustedUntil(), c.earliestTakeover()), true
}

// earliestTakeover returns the earliest time at which a node of another partition can become the quorum disk's leader.
// To take over, that node must write a claim to the leader block and then wait for 2 × maxIOTime. The local node last
// found the block without a claim at some time t, so any claim was written after t. The result is therefore t + 2 ×
// maxIOTime.
func (c *Core) earliestTakeover() time.Duration {
	unclaimedAt, r := c.lastRead, &c.leader.rec
	isClaim := c.leader.ok && !r.Lead && r.Node != 0
	if isClaim && c.index >= 0 && !r.Members.has(c.index) && !slices.Contains(c.ring.Members, r.Node) {
		unclaimedAt = c.leader.trusted
	}
	return unclaimedAt + 2*c.cfg.maxIOTime()
}

// trustedUntil returns the time until which this node trusts the current leader.
func (c *Core) trustedUntil() time.Duration {
	if c.leading {
		return c.until
	}
	return c.leader.trusted + c.cfg.leaseDuration()
}

// expire ends this node's leadership if its lease has run out. It also withdraws this node's vote
// once the leader can no longer be trusted.
func (c *Core) expire() {
	if c.leading && c.now >= c.until {
		c.leading = false
		c.yield()
		c.emit(&Notice{
			Warn: true,
			Text: "this node lost the leadership of the quorum disk",
			Args: []any{"reason", "the lease was not renewed in time"},
		})
	}
	if at, ok := c.Deadline(); ok && c.now >= at {
		c.vote(false)
	}
}

func (c *Core) vote(cast bool) {
	if !c.known || c.decided && c.cast == cast {
		return
	}
	c.cast, c.decided = cast, true
	c.emit(&Vote{c.ring.Rep, c.ring.Seq, cast})
}

// toBitmap converts node IDs to a bitmap.
func (c *Core) toBitmap(ids []uint32) (b bitmap) {
	for _, id := range ids {
		if i := slices.Index(c.ids, id); i >= 0 {
			b.set(i)
		}
	}
	return b
}

// nextRecord creates the next record for this node to write.
func (c *Core) nextRecord(kind uint8) *record {
	c.seq++
	return &record{
		Kind:    kind,
		Pass:    c.pass && !c.yields(),
		Node:    c.cfg.Node,
		Boot:    c.cfg.Boot,
		Seq:     c.seq,
		List:    c.list,
		RingRep: c.ring.Rep,
		RingSeq: c.ring.Seq,
		Members: c.toBitmap(c.ring.Members),
	}
}

// onRead processes the blocks that were read and emits this node's writes.
func (c *Core) onRead(ev *Read) {
	if ev.Err != nil || len(ev.Blocks) < (firstSlot+len(c.ids))*BlockSize {
		c.reportFailure("the disk cannot be read", ev.Err)
		c.claimed = 0
		return
	}
	if c.now-ev.Start > c.cfg.maxIOTime() {
		c.reportFailure("the disk is slow", nil)
		c.abandonClaim()
	} else {
		c.reportRecovery()
	}
	c.updateBlock(&c.leader, ev, leaderBlock, kindLeader)
	for i := range c.slots {
		c.updateBlock(&c.slots[i], ev, firstSlot+i, kindSlot)
	}
	c.lastRead = ev.Start
	c.reads++
	c.term = max(c.term, c.leader.rec.Term)
	if !c.known || c.index < 0 {
		return
	}
	slot := c.nextRecord(kindSlot)
	c.emit(&Write{Block: firstSlot + c.index, Data: slot.encode(c.cfg.Cluster)})
	c.updateLeadership(ev.Start)
	c.decideVote()
}

// updateBlock records the content of a disk block and the time at which it changed.
func (c *Core) updateBlock(s *blockState, ev *Read, block int, kind uint8) {
	data := ev.Blocks[block*BlockSize : (block+1)*BlockSize]
	raw := fingerprintOf(data)
	if raw == s.raw && c.reads > 0 {
		return
	}
	rec, ok, _ := decode(data, kind, c.cfg.Cluster)
	*s = blockState{raw: raw, rec: rec, ok: ok, since: c.now, trusted: c.lastRead, changed: c.reads > 0}
	// A change in a block normally shows that the block's writer is alive. That conclusion is valid only if this node's
	// previous read of the block was recent. After a long gap between reads, the new content could be an old write that
	// reached the disk late. The old write might have overwritten a newer write before this node could see the newer
	// one.
	maxGap := 2 * c.cfg.maxIOTime()
	if kind == kindSlot {
		// Allow a longer gap between two reads for a node's slot than for the leader block. With the leader block's
		// limit, a single slow read would make the leader evict healthy nodes. The longer limit is safe for slots,
		// because a slot cannot give a node the disk's vote. Only the leader block can.
		maxGap = c.cfg.leaseDuration()
	}
	if c.reads == 0 || c.now-c.lastRead >= maxGap {
		s.changed = false
	}
}

// ownsLeaderBlock reports whether the current content of the leader block was written by this node, during the
// current run of its daemon.
func (c *Core) ownsLeaderBlock() bool {
	return c.leader.ok && c.leader.rec.Node == c.cfg.Node && c.leader.rec.Boot == c.cfg.Boot
}

// updateLeadership claims, confirms, renews or gives up the leadership.
func (c *Core) updateLeadership(started time.Duration) {
	switch {
	case c.claimed != 0:
		if !c.ownsLeaderBlock() || c.leader.rec.Seq != c.claimed {
			c.claimed = 0 // another node overwrote the claim
			return
		}
		if c.verify == 0 || started < c.verify {
			return
		}
		c.claimed = 0
		if !c.pass || c.isOutnumbered() {
			// Give up the claim to the leadership, because another partition is larger. This node might not have seen
			// that partition earlier. If the disk was unresponsive for a while, the partition's nodes might have
			// written their slots only after this node wrote its claim.
			return
		}
		c.leading, c.until = true, c.claimAt+c.cfg.leaseDuration()
		c.emit(&Notice{Text: "this node became the leader of the quorum disk"})
		c.renew()
	case c.leading:
		switch {
		case !c.ownsLeaderBlock():
			c.leading = false
			c.emit(&Notice{
				Warn: true,
				Text: "this node lost the leadership of the quorum disk",
				Args: []any{"reason", "another node has written the leader block", "node", c.leader.rec.Node},
			})
		case !c.pass || c.isOutnumbered():
			c.resign()
		default:
			c.renew()
		}
	case started-c.leader.since >= c.cfg.takeoverDelay() && c.shouldLead():
		r := c.nextRecord(kindLeader)
		r.Term = c.term + 1
		c.claimed, c.verify, c.chosen = r.Seq, 0, Ring{}
		c.emit(&Write{Block: leaderBlock, Data: r.encode(c.cfg.Cluster), claim: true})
	}
}

// renew rewrites the leader block to extend the lease.
func (c *Core) renew() {
	if !c.ring.Checking && !c.mayBeOutnumberedSoon() {
		c.chosen = c.ring
	}
	r := c.nextRecord(kindLeader)
	r.Term, r.Lead = c.term, true
	r.RingRep, r.RingSeq, r.Members = c.chosen.Rep, c.chosen.Seq, c.toBitmap(c.chosen.Members)
	for i := range c.slots {
		if i != c.index && !c.isSlotFresh(i) {
			r.Evicted.set(i)
		}
	}
	c.emit(&Write{Block: leaderBlock, Data: r.encode(c.cfg.Cluster), lead: true})
}

// resign gives up the leadership. It withdraws the vote first.
func (c *Core) resign() {
	c.leading = false
	c.vote(false)
	r := c.nextRecord(kindLeader)
	r.Node, r.Term = 0, c.term
	c.emit(&Notice{Warn: true, Text: "this node gave up the leadership of the quorum disk", Args: []any{"heuristics", c.pass}})
	c.emit(&Write{Block: leaderBlock, Data: r.encode(c.cfg.Cluster)})
}

// isSlotFresh reports whether the node with index i has recently written its slot. It returns false if that node
// uses a different node list than the local node.
func (c *Core) isSlotFresh(i int) bool {
	s := &c.slots[i]
	return s.ok && s.changed && s.rec.List == c.list && s.rec.Node == c.ids[i] && c.now-s.since < c.cfg.leaseDuration()
}

// isOutnumbered reports whether another partition has more nodes than this node's partition. Another partition
// counts only if at least one of its nodes is still writing its slot and is able to become the leader.
func (c *Core) isOutnumbered() bool {
	own := c.toBitmap(c.ring.Members)
	for i := range c.slots {
		r := &c.slots[i].rec
		if !own.has(i) && c.isSlotFresh(i) && r.Pass && !r.Members.has(c.index) && r.Members.count() > own.count() {
			return true
		}
	}
	return false
}

// mayBeOutnumberedSoon reports whether the nodes on the other side of a network split might
// still form a larger partition than this node's. Those nodes count even if they have not
// noticed the split yet.
//
// While the result is true, the quorum disk's leader does not use the disk's vote for its new ring. Otherwise, the
// leader could become quorate and fence the other side. The leader would then have to resign anyway, because the other
// side is larger. The wait always ends within [Config.Failover].
func (c *Core) mayBeOutnumberedSoon() bool {
	if c.now-c.ringAt >= c.cfg.Failover()-2*c.cfg.Interval {
		return false
	}
	own := c.toBitmap(c.ring.Members)
	for i := range c.slots {
		r := &c.slots[i].rec
		if own.has(i) || !c.isSlotFresh(i) || !r.Pass {
			continue
		}
		others := 0
		for j := range c.ids {
			if r.Members.has(j) && !own.has(j) {
				others++
			}
		}
		if others > own.count() {
			return true
		}
	}
	return false
}

// shouldLead reports whether this node should be the quorum disk's leader. The leader should be in the largest
// partition. Within that partition, a node is eligible if its heuristics pass and its disk access has not been too
// slow. The eligible node with the lowest ID should lead.
func (c *Core) shouldLead() bool {
	own := c.toBitmap(c.ring.Members)
	if !c.pass || c.ring.Checking || !own.has(c.index) || c.isOutnumbered() {
		return false
	}
	for i := range c.slots {
		isPreferred := i < c.index || i > c.index && c.yields()
		if isPreferred && own.has(i) && c.isSlotFresh(i) && c.slots[i].rec.Pass {
			return false
		}
	}
	return true
}

// abandonClaim drops this node's pending claim to the leadership after slow I/O or a failed write. The node then
// gives the other members a chance to become the leader (see yield).
func (c *Core) abandonClaim() {
	if c.claimed != 0 {
		c.claimed = 0
		c.yield()
	}
}

// yield makes this node stand back for Config.Failover, so that another ring member can become
// the quorum disk's leader. To signal this, the node clears the Pass flag in its disk slot, as
// if its heuristics had failed.
//
// Yielding is needed because the members normally leave the leadership to the node with the
// lowest ID. If that node's disk access is always too slow, no leader would ever be elected
// otherwise.
func (c *Core) yield() { c.yieldsUntil = c.now + c.cfg.Failover() }

func (c *Core) yields() bool { return c.now < c.yieldsUntil }

// onWriteDone handles the completion of a write.
func (c *Core) onWriteDone(ev *Wrote) {
	// This node keeps leaving the leadership to other nodes while its writes take more than a third of maxIOTime. Such
	// a slow node cannot become the leader anyway. To claim the leadership, a node must complete three operations (one
	// read and two writes) within maxIOTime.
	if c.yields() && c.now-ev.Start > c.cfg.maxIOTime()/3 {
		c.yield()
	}
	late := c.now-ev.Start > c.cfg.maxIOTime()
	if ev.Err != nil || late {
		c.reportFailure("the disk cannot be written", ev.Err)
		if ev.Write.claim {
			c.abandonClaim()
		}
		return
	}
	switch {
	case ev.Write.claim && c.claimed != 0:
		// To claim the leadership, a node reads the leader block, finds it free and writes to it.
		// The other nodes assume that these steps together take at most Config.maxIOTime. Abandon a
		// claim that took longer.
		if c.now-c.lastRead > c.cfg.maxIOTime() {
			c.abandonClaim()
			return
		}
		c.claimAt, c.verify = ev.Start, c.now+2*c.cfg.maxIOTime()
	case ev.Write.lead && c.leading && ev.Start < c.until:
		c.until = ev.Start + c.cfg.leaseDuration()
	}
}

// decideVote grants this node the disk's vote if the leader is in the same ring as this node.
func (c *Core) decideVote() {
	if c.leading {
		if c.now < c.until && c.chosen.Rep == c.ring.Rep && c.chosen.Seq == c.ring.Seq {
			c.vote(true)
		}
		return
	}
	l := &c.leader
	if !l.ok || !l.changed || !l.rec.Lead || l.rec.Term < c.term || l.rec.Node == 0 ||
		l.rec.List != c.list || c.now >= c.trustedUntil() {
		if c.cast {
			c.vote(false)
		}
		return
	}
	was := c.evicted
	c.evicted = l.rec.Evicted.has(c.index)
	if c.evicted && !was {
		c.emit(&Notice{
			Warn: true,
			Text: "the leader of the quorum disk evicted this node",
			Args: []any{"node", l.rec.Node},
		})
	}
	// If this node has just joined the leader's partition, the leader block still lists the members of the leader's
	// previous ring. This node is then missing from the list only because the list is outdated. Do not treat the
	// omission as a refusal of the disk's vote.
	merging := l.rec.RingSeq < c.ring.Seq && slices.Contains(c.ring.Members, l.rec.Node)
	switch {
	case c.evicted || !l.rec.Members.has(c.index) && !merging:
		c.vote(false)
	case l.rec.RingRep == c.ring.Rep && l.rec.RingSeq == c.ring.Seq:
		c.vote(true)
	case c.cast:
		c.vote(false)
	}
	// In any other case, the quorum disk's leader has not written its current ring to the disk yet. Leave the vote
	// undecided until the leader does so.
}

func (c *Core) reportFailure(text string, err error) {
	if c.failing {
		return
	}
	c.failing = true
	args := []any{}
	if err != nil {
		args = append(args, "error", err)
	}
	c.emit(&Notice{Warn: true, Text: text, Args: args})
}

func (c *Core) reportRecovery() {
	if c.failing {
		c.failing = false
		c.emit(&Notice{Text: "the disk is working again"})
	}
}

// A Status describes a node's quorum disk state for the status tool.
type Status struct {
	Leader  uint32 // the leader known to this node, or 0
	Cast    bool
	Evicted bool
	Failing bool
}

// Status returns the current state.
func (c *Core) Status(now time.Duration) Status {
	s := Status{Cast: c.cast, Evicted: c.evicted, Failing: c.failing}
	if now < c.trustedUntil() && c.leader.rec.Lead {
		s.Leader = c.leader.rec.Node
	}
	return s
}

// The Used function returns the number of disk blocks that a cluster of the given size needs.
func Used(nodes int) int { return firstSlot + min(nodes, MaxNodes) }
