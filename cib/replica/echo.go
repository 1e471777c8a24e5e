// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// An echo is a member's acknowledgement of all writes up to a position in the group's
// message order.
type echo struct {
	applied uint64 // position of the last write that the member applied
	durable uint64 // position up to which the member has stored the writes
	failed  bool   // the member's disk failed to store one of the later writes
}

// echoState tracks the acknowledgements (echoes) that this member sends.
type echoState struct {
	sent     echo
	wanted   echo // the positions up to which other members are waiting for an acknowledgement
	inFlight bool
}

// pendingPersist describes a [Persist] action that the disk has not completed yet.
type pendingPersist struct {
	index uint64
	pos   uint64 // position of the write that caused the Persist
}

// maxUnstored limits how many unfinished [Persist] actions are tracked while the disk fails or
// hangs.
const maxUnstored = 4096

var errDiskHangs = errors.New("the disk does not answer")

func (c *Core) persist() { c.persistDocument(false) }

// persistDocument asks the caller to store the document. See [Persist.Replaced] for the argument.
func (c *Core) persistDocument(replaced bool) {
	c.persisted++
	if n := len(c.unstored); n >= maxUnstored {
		c.unstored[n-1].index = c.persisted
	} else {
		c.unstored = append(c.unstored, pendingPersist{index: c.persisted, pos: c.applied})
	}
	c.mark = c.record.mark()
	c.act(&Persist{Index: c.persisted, Root: c.root, Mark: c.mark, Replaced: replaced})
}

func (c *Core) onStored(ev *Stored) {
	c.diskFailed = ev.Err != nil
	if ev.Err == nil {
		c.stored = max(c.stored, ev.Index)
		c.unstored = slices.DeleteFunc(c.unstored, func(u pendingPersist) bool { return u.index <= c.stored })
	}
	for _, o := range c.waits {
		if ev.Err != nil && o.persist > c.stored && o.persist <= ev.Index && !c.reliesOnOtherDisks(o) {
			o.err = madeButUnsafe(cib.CodeError, "but could not be stored on this node: "+ev.Err.Error())
		}
	}
	c.answerProposal(ev)
	c.sendEcho()
	c.answerCompletedWrites()
}

// checkDiskTimeout marks the disk as failed if it has not answered for too long. Writes from this
// member and from other members then stop waiting for the disk.
func (c *Core) checkDiskTimeout() {
	if len(c.unstored) == 0 {
		return
	}
	c.diskTicks++
	if c.diskTicks == diskTimeoutTicks {
		c.notice(1, "a write of the CIB to disk has not finished in time", "waited", diskTimeoutTicks*TickEvery)
	}
	if c.DiskHangs() && (c.overdue < c.persisted || len(c.waits) > 0) {
		c.overdue = c.persisted
		c.onStored(&Stored{Index: c.persisted, Err: errDiskHangs})
	}
}

// DiskHangs reports whether a [Persist] has had no answer for so long that the disk counts as failed.
func (c *Core) DiskHangs() bool { return c.diskTicks >= diskTimeoutTicks }

// progress returns the positions up to which this member has applied and stored the writes.
func (c *Core) progress() echo {
	if len(c.unstored) == 0 {
		return echo{applied: c.applied, durable: c.applied}
	}
	return echo{applied: c.applied, durable: max(c.unstored[0].pos, 1) - 1, failed: c.diskFailed}
}

// mustEcho reports whether this member must acknowledge the writes of a given sender (the argument origin). Normally
// only the members that directly follow the sender in the member list acknowledge a write. Their number is chosen so
// that they and the sender together form a majority.
func (c *Core) mustEcho(origin messaging.MemberID, durable bool) bool {
	at, own := slices.Index(c.members, origin), slices.Index(c.members, c.self)
	if at < 0 || own < 0 {
		return false
	}
	n := len(c.members)
	needed := n / 2
	if durable {
		disks, _ := c.disksNeeded()
		needed = disks - 1
	}
	return (own-at+n)%n <= needed
}

// wantEcho records that another member is waiting for this member to acknowledge the latest
// write. If durable is true, the acknowledgement must wait until the write is on disk.
func (c *Core) wantEcho(durable bool) {
	if durable {
		c.own.wanted.durable = c.applied
	} else {
		c.own.wanted.applied = c.applied
	}
	c.sendEcho()
}

// sendEcho sends an echo (an acknowledgement of writes) if this member has applied or stored writes that another member
// is waiting for. At most one echo is in flight at a time.
func (c *Core) sendEcho() {
	if c.own.inFlight || c.mode != ModeReady {
		return
	}
	now, sent, wanted := c.progress(), c.own.sent, c.own.wanted
	newFailure := now.failed && (!sent.failed || sent.applied < wanted.durable)
	diskNews := sent.durable < wanted.durable && (now.durable > sent.durable || newFailure)
	if sent.applied >= wanted.applied && !diskNews {
		return
	}
	c.own.inFlight, c.own.sent = true, now
	m := message{Kind: kindAck, Tag: c.tag, Pos: now.applied, Durable: now.durable, Failed: now.failed, Sum: c.outcomes.latest()}
	if n := len(c.checks); n > 0 {
		m.ChkN, m.Chk = c.checks[n-1].n, c.checks[n-1].digest
	}
	c.send(m)
}

// onEcho handles a member's echo, which acknowledges the writes up to some position.
func (c *Core) onEcho(from messaging.MemberID, m message) {
	if from == c.self {
		c.own.inFlight = false
		c.sendEcho()
		return
	}
	if m.Pos > c.applied {
		// The echo acknowledges a write that this group has not applied. The echo must therefore come from an earlier
		// group that had the same tag.
		return
	}
	if !c.echoMatches(m) {
		c.onDivergence(from, m.Pos)
		return // the sender's document has diverged, so its echo is ignored
	}
	c.acked[from] = echo{applied: m.Pos, durable: m.Durable, failed: m.Failed}
	if m.Failed && !c.echoAll && len(c.waits) > 0 {
		c.requestEchoFromAll()
	}
	c.answerCompletedWrites()
}

// requestEchoFromAll asks every member to acknowledge this member's writes. Normally only some members acknowledge
// them (see [Core.mustEcho]). The method is used when one of those members hangs or cannot store the writes.
func (c *Core) requestEchoFromAll() {
	c.echoAll = true
	c.send(message{Kind: kindAsk, Tag: c.tag})
}

// answerCompletedWrites answers the waiting writes that have failed or have been confirmed
// by enough members.
func (c *Core) answerCompletedWrites() {
	left := c.waits[:0]
	for _, o := range c.waits {
		needsDisks, skipsOwnDisk := o.durable(), c.reliesOnOtherDisks(o)
		if skipsOwnDisk {
			o.enough = false // An earlier count may have included this member's disk.
			if !c.echoAll {
				c.requestEchoFromAll()
			}
		}
		switch {
		case o.enough || o.err != nil:
		case needsDisks:
			o.enough, o.err = c.onEnoughDisks(o)
		default:
			o.enough = c.appliedByEnough(o)
		}
		if o.err != nil || o.enough && (o.persist <= c.stored || skipsOwnDisk) && (!needsDisks || c.mayAcknowledge()) {
			c.finish(o)
			continue
		}
		left = append(left, o)
	}
	clear(c.waits[len(left):])
	c.waits = left
	c.requestConfirmation()
}

// reliesOnOtherDisks reports whether this member's disk has failed or is slow to store a write that may be acknowledged
// without it. The write then needs the same disks as if another member had sent it.
func (c *Core) reliesOnOtherDisks(o *pendingWrite) bool {
	return o.anyDisks && (c.diskFailed || o.skipsSlowDisks()) && o.persist > c.stored && o.durable()
}

// slowDiskTicks is how long a write with [cib.Request.AnyDisks] waits for disks that it can do without. It is much shorter
// than the default timeout of an agent's operation.
const slowDiskTicks = 6

func (o *pendingWrite) skipsSlowDisks() bool { return o.anyDisks && o.ticks >= slowDiskTicks }

// checkSlowDisks counts how long the writes have waited, and answers those that no longer wait for slow disks.
func (c *Core) checkSlowDisks() {
	for _, o := range c.waits {
		o.ticks++
	}
	if slices.ContainsFunc(c.waits, (*pendingWrite).skipsSlowDisks) {
		c.answerCompletedWrites()
	}
}

// appliedByEnough reports whether enough members have applied a write. A majority of the group is enough, unless
// o.all is set, in which case all members are required.
func (c *Core) appliedByEnough(o *pendingWrite) bool {
	needed := len(c.members) / 2
	if o.all {
		needed = len(c.members) - 1
	}
	for _, m := range c.members {
		if m != c.self && c.acked[m].applied >= o.pos {
			needed--
		}
	}
	return needed <= 0
}

// onEnoughDisks reports whether enough members have stored a write together with its [stamp]. Unless
// [Core.reliesOnOtherDisks] is true, it assumes that this member has stored the write, so the caller must check the
// local disk. It returns an error if the write can never be acknowledged.
func (c *Core) onEnoughDisks(o *pendingWrite) (bool, error) {
	const tooFewDisks = "but too few nodes could store it: see crm_mon for the nodes whose disks fail"
	switch {
	case c.mode != ModeReady:
		return false, nil
	case o.quorate && c.standingOf(c.self) == standingNone:
		return false, madeButUnsafe(cib.CodeTimeout, "but this partition has lost quorum, so the change may be lost when the cluster merges")
	case !c.auth.established && len(c.auth.promises) == len(c.members):
		return false, madeButUnsafe(cib.CodeError, tooFewDisks)
	case o.unconfirmed || o.isUnforced && o.effect >= repeatsConfig && !c.isComplete():
		return false, nil
	}
	stored, failed := 1, 0
	if c.reliesOnOtherDisks(o) {
		stored = 0
		if c.diskFailed {
			failed = 1
		}
	}
	for _, m := range c.members {
		switch e := c.acked[m]; {
		case m == c.self:
		case e.durable >= o.pos:
			stored++
		case e.failed && e.applied >= o.pos:
			failed++
		}
	}
	wanted, least := c.disksNeeded()
	if stored+failed < len(c.members) {
		// A member that has not even applied the write may be cut off, and may get quorum without this member. Only a member
		// that answers can merely have a slow disk.
		return stored >= wanted || stored >= least && o.skipsSlowDisks() && c.appliedByEnough(o), nil
	}
	if stored < least {
		return false, madeButUnsafe(cib.CodeError, tooFewDisks)
	}
	return true, nil
}

func madeButUnsafe(code cib.Code, why string) error {
	return &cib.Error{Code: code, What: cib.OutcomeMade, Msg: "Change is in effect, " + why}
}

// requireNewStamps marks all writes that are waiting to be stored as unconfirmed. An unconfirmed write is not
// acknowledged until the group has given it a new write number ([stamp]). The method is called when the group's
// membership or quorum changes.
func (c *Core) requireNewStamps() {
	for _, o := range c.waits {
		o.unconfirmed = o.durable()
		o.enough = o.enough && !o.unconfirmed
	}
}

// requestConfirmation asks the group to confirm this replica's unconfirmed writes, so that the writes can be
// acknowledged. To confirm a write, the members give it a write number ([stamp]) and store it. A write is unconfirmed
// if, for example, the group applied it while the quorum state was unknown. The same is true if the group had quorum
// but had not established a [term] yet.
func (c *Core) requestConfirmation() {
	if c.confirming || len(c.waits) == 0 || !c.mayAcknowledge() {
		return
	}
	m := message{Kind: kindConfirm, Tag: c.tag, UpToDate: c.fresh.upToDate}
	for _, o := range c.waits {
		if o.unconfirmed {
			c.confirming = true
			m.Stamp = m.Stamp || o.effect == changesConfig
			m.Repeat = m.Repeat || o.effect == repeatsConfig
		}
	}
	if c.confirming {
		c.send(m)
	}
}

// onConfirm handles the message that [Core.requestConfirmation] sends. It gives a [stamp] to the writes
// that were applied before the current [term] began, and stores them. Like a write, the message has a
// position in the message order. Every member acknowledges it.
func (c *Core) onConfirm(from messaging.MemberID, m message) {
	if from == c.self {
		c.confirming = false
	}
	s := c.standingOf(from)
	if !c.isDecided(s) || s == standingWeak && !m.UpToDate {
		c.requestConfirmation() // no write can be confirmed yet; the member that asked must ask again
		return
	}
	c.applied++
	c.outcomes.add(c.applied, c.root, nil)
	switch {
	case m.Stamp:
		// Give the change a new write number, even if it already received a number when it was applied. If the
		// group has split in the meantime, the other partition might have used the earlier number for a different
		// change. A later merge must be able to tell the two changes apart.
		c.stampWrite(from)
	case m.Repeat:
		c.stampUnchanged(from)
	}
	if s == standingWeak && (m.Stamp || m.Repeat) && !c.auth.stamped {
		c.stampWeak(m.Stamp)
	}
	c.persist()
	if from != c.self {
		c.wantEcho(true)
		return
	}
	for _, o := range c.waits {
		covered := m.Stamp || o.effect < changesConfig && (m.Repeat || o.effect < repeatsConfig)
		if o.unconfirmed && covered {
			o.unconfirmed, o.pos, o.persist = false, c.applied, c.persisted
		}
	}
	c.answerCompletedWrites()
}

// onMembersLeft decides what happens to the unacknowledged writes after members have left the group. All remaining
// members have applied those writes (virtual synchrony), but might not have stored them yet. A member can leave and
// rejoin within one membership change. Such a member might have missed the writes, so the method treats it as having
// left.
func (c *Core) onMembersLeft(before []messaging.MemberID, left []messaging.MemberChange) {
	continuing := 0
	for _, m := range before {
		hasLeft := slices.ContainsFunc(left, func(l messaging.MemberChange) bool { return l.Member == m })
		if slices.Contains(c.members, m) && !hasLeft {
			continuing++
		}
	}
	if continuing < len(before) {
		c.splitAt = operation.VersionOf(c.root)
	}
	c.minority = c.minority || 2*continuing < len(before)
	c.requireNewStamps()
	for _, o := range c.waits {
		switch {
		case o.enough:
		case 2*continuing >= len(before):
			o.enough = !o.unconfirmed
		default:
			o.err = &cib.Error{Code: cib.CodeTimeout, What: cib.OutcomeMade, Msg: fmt.Sprintf(
				"Change is in effect on only %d of %d nodes, and may be lost when the cluster merges",
				continuing, len(before))}
		}
	}
}
