// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// meeting is the state of a meeting.
type meeting struct {
	states statements
	out    map[messaging.MemberID]protocol.Range // members that hang, with what they speak
	ticks  int                                   // since something happened
	// unsent is this member's statement while it waits for the other members of its snapshot.
	unsent *state
	voters []messaging.MemberID // the members whose statements count
	chosen *choice
	config collector
	status collector
	held   []heldMessage
	length int // of them, in bytes
}

type heldMessage struct {
	from messaging.MemberID
	m    message
}

// collector puts the pieces of one part together.
type collector struct {
	next, total int
	data        bytes.Buffer
	done        bool
}

// beginMeeting states what this member has. sameGroup is set if the members only compare their documents.
func (c *Core) beginMeeting(tag string, sameGroup bool) {
	// Held writes of an unfinished meeting are unknown to newcomers: all drop
	// them, and their origins send them again.
	again := []*op{}
	for _, h := range c.meet.held {
		if h.from == c.self {
			if o := c.ops[h.m.Seq]; o != nil {
				again = append(again, o)
			}
		}
	}
	st := c.statement(sameGroup)
	c.mode, c.tag = ModeMeeting, tag
	c.meet = meeting{states: statements{}, out: map[messaging.MemberID]protocol.Range{}, unsent: &st}
	if c.resume == nil || st.Resumed {
		c.sendStatement()
	}
	for _, o := range again {
		c.sendOp(o)
	}
}

func (c *Core) statement(sameGroup bool) state {
	st := state{
		Version: operation.VersionOf(c.root),
		Digest:  c.digest(),
		Lineage: c.lineage,
		Running: c.lineage != "",
		Quorate: c.claimsQuorum(sameGroup),
		Min:     int(c.speaks.Oldest),
		Max:     int(c.speaks.Newest),
	}
	if c.speaks.Newest < sinceTerms {
		return st
	}
	st.Record, st.Configured, st.Own = c.record, configured(c.root), c.ownAttrs()
	st.InTerm = c.auth.established
	st.Survivor = c.auth.minor != (term{}) && c.record.Written.Term == c.auth.minor
	if c.mayResume() {
		st.Resumed, st.ResumedAt = true, c.resume.Version
	}
	return st
}

func (c *Core) sendStatement() {
	c.send(message{Kind: kindState, Tag: c.tag, St: c.meet.unsent})
	c.meet.unsent = nil
}

// hold keeps a write for the end of the meeting. All members drop the same ones, by
// the same count.
func (c *Core) hold(from messaging.MemberID, m message, length int) {
	if len(c.meet.held) >= maxHeld || c.meet.length+length > maxHeldLen {
		c.notice(1, "held write dropped", "node", from.Node, "held", len(c.meet.held), "bytes", c.meet.length)
		if o := c.ops[m.Seq]; from == c.self && o != nil {
			o.err = &cib.Error{Code: cib.CodeTimeout, What: cib.OutcomeLater, Msg: "Too many changes while the nodes compare their documents, try again"}
			c.finish(o)
		}
		return
	}
	c.meet.length += length
	c.meet.held = append(c.meet.held, heldMessage{from, m})
}

func (c *Core) stated(from messaging.MemberID, m message) {
	if c.mode != ModeMeeting || m.Tag != c.tag || c.meet.chosen != nil {
		return
	}
	c.meet.states[from] = *m.St
	c.tryChoose()
}

// tryChoose ends the first half of a meeting, when all members have stated
// what they have, or are known to hang.
func (c *Core) tryChoose() {
	var voters []messaging.MemberID
	speak := map[messaging.MemberID]protocol.Range{}
	for _, member := range c.members {
		st, stated := c.meet.states[member]
		r, hangs := c.meet.out[member]
		switch {
		case stated:
			voters = append(voters, member)
			r = st.speaks()
		case !hangs:
			return
		}
		speak[member] = r
	}
	if len(voters) == 0 || !c.accept(agree(c.members, speak, c.meet.states)) {
		return
	}
	voters = c.without(voters)
	var ch choice
	if c.hasTerms() {
		ch = c.meet.states.only(voters).rank(voters)
	} else {
		ch = c.meet.states.only(voters).rankLegacy(voters)
	}
	c.meet.voters, c.meet.chosen, c.meet.ticks = voters, &ch, 0
	if len(voters) == len(c.members) && c.agreed() {
		c.adoptRecord(ch)
		c.ready()
		return
	}
	c.sendParts(ch)
}

// hurry helps a meeting along in which a member hangs: it goes on without
// that member, from a place in the order that is the same for all, so that the
// member comes to the same when it goes on.
//
// Only who stood in a group with all that hang may say so. It has delivered
// whatever they may have acknowledged (virtual synchrony). Otherwise:
//
//  1. nodes 1 and 2 run and change the configuration, node 3 is down;
//  2. both hang, node 3 starts with its old disk and meets them;
//  3. going on alone would take their acknowledged writes back.
func (c *Core) hurry() {
	c.meet.ticks++
	if c.meet.chosen != nil {
		if c.meet.ticks%anewAfter == 0 {
			c.notice(1, "meeting begins anew", "config_from", c.meet.chosen.config.Node, "status_from", c.meet.chosen.status.Node)
			c.send(message{Kind: kindResync, Tag: c.tag})
		}
		return
	}
	if c.meet.ticks < goOnAfter {
		return
	}
	if c.meet.unsent != nil {
		c.sendStatement()
		return
	}
	var out []messaging.MemberID
	var speak []protocol.Range
	for _, m := range c.members {
		if _, stated := c.meet.states[m]; !stated {
			if c.lineage == "" || !slices.Contains(c.along, m) {
				return
			}
			out, speak = append(out, m), append(speak, c.terms.speak[m])
		}
	}
	if len(out) > 0 {
		c.notice(1, "meeting goes on without members that hang", "members", fmt.Sprint(out))
		c.send(message{Kind: kindGoOn, Tag: c.tag, Out: out, Speak: speak})
	}
}

func (c *Core) goOn(m message) {
	if c.mode != ModeMeeting || m.Tag != c.tag || c.meet.chosen != nil {
		return
	}
	for i, out := range m.Out {
		speak := protocol.Range{Oldest: 1, Newest: 1} // which the first release does not tell
		if i < len(m.Speak) && m.Speak[i].Valid() {
			speak = m.Speak[i]
		}
		if _, stated := c.meet.states[out]; !stated {
			c.meet.out[out] = speak
		}
	}
	c.tryChoose()
}

// agreed reports whether all members have the same state already.
func (c *Core) agreed() bool {
	first := c.meet.states[c.members[0]]
	for _, m := range c.members {
		st := c.meet.states[m]
		if st.Digest != first.Digest || c.hasTerms() && st.offersSnapshot() {
			return false
		}
	}
	return true
}

// offersSnapshot reports whether a member has state that its digest does not cover.
func (s *state) offersSnapshot() bool {
	return s.Resumed || !s.Running && s.Own != nil && len(s.Own.Entries) > 0
}

// sendParts sends what this member was chosen for.
func (c *Core) sendParts(ch choice) {
	if ch.config == c.self {
		bare := withoutStatus(c.root)
		c.sendPart(false, document.Compact(bare))
	}
	if ch.status == c.self {
		sp := statusPart{Entries: c.table.Entries(), Dampen: c.table.Dampening(), Done: c.done.part(), Grants: c.grants}
		if st := document.Child(c.root, "status"); st != nil {
			sp.XML = document.Compact(st)
		}
		if c.hasTerms() {
			sp.Config = configDigest(c.root)
		}
		if c.hasTerms() && c.meet.states[c.self].Resumed {
			sp = c.resume.Status
		}
		c.sendPart(true, encode(&sp))
	}
}

func withoutStatus(root *etree.Element) *etree.Element {
	bare := document.Clone(root)
	if st := document.Child(bare, "status"); st != nil {
		bare.RemoveChildAt(st.Index())
	}
	return bare
}

func (c *Core) sendPart(status bool, data []byte) {
	total := max(1, (len(data)+PartSize-1)/PartSize)
	for i := range total {
		piece := data[i*PartSize : min(len(data), (i+1)*PartSize)]
		c.send(message{Kind: kindPart, Tag: c.tag, Part: &part{Status: status, Index: i, Total: total, Data: piece}})
	}
}

func (c *Core) received(from messaging.MemberID, m message) {
	ch := c.meet.chosen
	if c.mode != ModeMeeting || m.Tag != c.tag || ch == nil {
		return
	}
	into, sender := &c.meet.config, ch.config
	if m.Part.Status {
		into, sender = &c.meet.status, ch.status
	}
	if from != sender || into.done || m.Part.Index != into.next || (into.total != 0 && m.Part.Total != into.total) {
		return
	}
	c.meet.ticks = 0
	into.next, into.total = into.next+1, m.Part.Total
	into.data.Write(m.Part.Data)
	into.done = into.next == into.total
	if c.meet.config.done && c.meet.status.done {
		c.install(*ch)
	}
}

// ready ends a meeting: the held writes are applied in their order.
func (c *Core) ready() {
	held := c.meet.held
	states := c.meet.states
	c.meet = meeting{}
	c.mode, c.metSize = ModeReady, len(c.members)
	resumed := c.resume != nil
	c.resume = nil
	if c.record.mark() != c.mark {
		c.persist()
	}
	c.newGroup(c.tag)
	if c.terms.version < sinceNumbers {
		c.done = answers{} // an older member does not remember them
	}
	c.splitAt, c.cut = operation.VersionOf(c.root), false
	c.notice(0, "replicas agree", "members", len(c.members), "version", c.splitAt.String(),
		"statements", len(states), "protocol", c.terms.version)
	for _, h := range held {
		if !slices.Contains(c.terms.refused, h.from) {
			c.apply(h.from, h.m)
		}
	}
	if resumed && c.table.Pending() {
		c.send(message{Kind: kindFlush}) // the timers ended with the previous process
	}
	c.settle()
}
