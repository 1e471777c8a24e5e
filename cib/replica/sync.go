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

// syncState is the state of a synchronization in progress.
type syncState struct {
	states statements
	out    map[messaging.MemberID]protocol.Range // unresponsive members and their protocol versions
	ticks  int                                   // ticks since the last progress
	// The restarts field counts the stalled transfers since the last complete synchronization.
	restarts int
	// The standIns field holds a substitute [statement] for each unresponsive member. To build the substitute, the
	// replica copies the statement of a responsive member that has the same document, and inserts the unresponsive
	// member's node attributes. The substitute is used only to restore those attributes.
	standIns statements
	// The unsent field holds this member's [statement] until the statement is sent. A member that resumes from a
	// snapshot delays its statement until the other members of its previous group have joined.
	unsent *statement
	voters []messaging.MemberID // the members whose statements are ranked
	chosen *choice
	config chunkCollector
	status chunkCollector
	held   []heldMessage
	length int // total size of the held messages, in bytes
}

type heldMessage struct {
	from messaging.MemberID
	m    message
}

// chunkCollector reassembles the configuration or the status from its chunks.
type chunkCollector struct {
	next, total int
	data        bytes.Buffer
	done        bool
}

// beginSync starts a synchronization and sends the description of this member's document.
// The argument sameGroup is true if the membership has not changed and the members are
// only comparing their documents.
func (c *Core) beginSync(tag string, sameGroup bool) {
	// An earlier synchronization may have been interrupted while it was holding writes. New members have not seen those
	// writes, so all members drop them, and the original senders send them again. A sender skips a write if the client
	// has stopped waiting for it, because that write could overtake the client's later writes.
	again := []*pendingWrite{}
	for _, h := range c.sync.held {
		switch o := c.ops[h.m.Seq]; {
		case h.from != c.self || o == nil:
		case o.updates == nil && c.byID[o.id] != o.seq:
			c.finish(o)
		default:
			again = append(again, o)
		}
	}
	st, restarts := c.makeStatement(sameGroup), c.sync.restarts
	if c.sync.chosen != nil && c.sync.ticks >= restartSyncAfter/2 {
		// Count the transfer as stalled even though only half of this member's timeout has passed. The members' ticks
		// are not aligned, so another member might have timed out first and requested this restart.
		restarts++
	}
	c.mode, c.tag = ModeMeeting, tag
	c.sync = syncState{
		states: statements{}, standIns: statements{}, out: map[messaging.MemberID]protocol.Range{},
		unsent: &st, restarts: restarts,
	}
	if c.resume == nil || st.Resumed {
		c.sendStatement()
	}
	for _, o := range again {
		c.sendOp(o)
	}
}

func (c *Core) makeStatement(sameGroup bool) statement {
	st := statement{
		Version: operation.VersionOf(c.root),
		Digest:  c.digest(),
		Lineage: c.lineage,
		Running: c.lineage != "",
		Quorate: c.claimsQuorum(sameGroup),
		Min:     int(c.supported.Oldest),
		Max:     int(c.supported.Newest),
	}
	st.Record, st.Unstored, st.Own = c.record, c.unstoredPromise, c.ownAttrs()
	st.Configured, st.Config = isConfigured(c.root), configDigest(c.root)
	st.InTerm, st.LostQuorum, st.Continuous = c.auth.established, c.lostQuorum, c.continuity == continuous
	st.HoldsTicket = len(c.grants) > 0 && c.auth.standing > standingNone && !c.lostQuorum
	st.Survivor = c.auth.minor != (term{}) && c.record.Written.Term == c.auth.minor
	st.Section, st.SectionHadTerm = c.section, c.sectionHadTerm
	if c.mayResume() {
		st.Resumed, st.ResumedAt, st.Section = true, c.resume.Version, c.resume.Section
	}
	return st
}

func (c *Core) sendStatement() {
	c.send(message{Kind: kindState, Tag: c.tag, St: c.sync.unsent})
	c.sync.unsent = nil
}

// hold queues a write until the synchronization ends. All members apply the same limits to the same
// messages, so they drop the same writes when the queue is full.
func (c *Core) hold(from messaging.MemberID, m message, length int) {
	if len(c.sync.held) >= maxHeld || c.sync.length+length > maxHeldLen {
		c.notice(1, "dropped a write because too many writes are waiting for CIB synchronization to finish",
			"node", from.Node, "held", len(c.sync.held), "bytes", c.sync.length)
		if o := c.ops[m.Seq]; from == c.self && o != nil {
			o.err = &cib.Error{
				Code: cib.CodeTimeout,
				What: cib.OutcomeLater,
				Msg:  "Too many changes are waiting while the nodes synchronize their CIBs; try again",
			}
			c.finish(o)
		}
		return
	}
	c.sync.length += length
	c.sync.held = append(c.sync.held, heldMessage{from, m})
}

func (c *Core) handleStatement(from messaging.MemberID, m message) {
	if c.mode != ModeMeeting || m.Tag != c.tag || c.sync.chosen != nil {
		return
	}
	c.sync.states[from] = *m.St
	if c.sync.unsent != nil && (m.St.Running || m.St.Resumed) {
		c.sendStatement() // the sender has a status section, so stop waiting to resume from the snapshot
	}
	c.tryChoose()
}

// tryChoose chooses the configuration and the status once every member has either
// described its document or been declared unresponsive.
func (c *Core) tryChoose() {
	var voters []messaging.MemberID
	supportedBy := map[messaging.MemberID]protocol.Range{}
	for _, member := range c.members {
		st, stated := c.sync.states[member]
		r, hangs := c.sync.out[member]
		switch {
		case stated:
			voters = append(voters, member)
			r = st.supported()
		case !hangs:
			return
		}
		supportedBy[member] = r
	}
	if len(voters) == 0 || !c.applyNegotiation(negotiateVersion(c.members, supportedBy, c.sync.states)) {
		return
	}
	voters = c.withoutExcluded(voters)
	candidates := c.sync.states.restrictTo(voters)
	if c.negotiated.version >= versionAssured {
		candidates.discountIsolatedWrites(voters)
	}
	ch := candidates.rank(voters)
	c.sync.voters, c.sync.chosen, c.sync.ticks = voters, &ch, 0
	if len(voters) == len(c.members) && c.allStatesEqual() {
		c.adoptRecord(ch)
		c.adoptOwnRevisions()
		c.finishSync()
		return
	}
	c.sendParts(ch)
}

// checkSyncProgress handles a stalled synchronization. If the transfer of the chosen document has
// stalled, it restarts the transfer. If some members have not described their documents, it tells
// the group to continue without them. All members receive that instruction at the same position in
// the message order, so an unresponsive member reaches the same result when it resumes.
//
// Not every member may ask the group to skip the unresponsive members. The asking member must previously have been in a
// group with all of them, so that it has every write that they acknowledged (virtual synchrony). Without this rule, the
// following could happen:
//
//  1. Nodes 1 and 2 change the configuration while node 3 is down.
//  2. Both hang, and node 3 starts with its old document and joins them.
//  3. Node 3 continues alone and rolls back their acknowledged writes.
func (c *Core) checkSyncProgress() {
	c.sync.ticks++
	if c.sync.chosen != nil {
		// Each restart doubles the timeout, in case the links are too slow to complete the transfer in time.
		if c.sync.ticks%(restartSyncAfter<<min(c.sync.restarts, maxSyncBackoff)) == 0 {
			c.notice(1, "restarting CIB synchronization because the chosen nodes did not deliver a usable CIB in time",
				"config_from", c.sync.chosen.config.Node, "status_from", c.sync.chosen.status.Node)
			c.send(message{Kind: kindResync, Tag: c.tag})
		}
		return
	}
	if c.sync.ticks < skipAfter {
		return
	}
	if c.sync.unsent != nil {
		if c.sync.ticks >= ticketWaitTicks || c.resume == nil || len(c.resume.Status.Grants) == 0 {
			c.sendStatement()
		}
		return
	}
	var out []messaging.MemberID
	var supportedBy []protocol.Range
	for _, m := range c.members {
		if _, stated := c.sync.states[m]; !stated {
			if c.lineage == "" || !slices.Contains(c.continuing, m) {
				return
			}
			out, supportedBy = append(out, m), append(supportedBy, c.negotiated.supportedBy[m])
		}
	}
	if len(out) > 0 && !slices.Contains(out, c.self) {
		c.notice(1, "continuing CIB synchronization without the members that do not respond", "members", fmt.Sprint(out))
		c.speakFor(supportedBy)
		c.send(message{Kind: kindSkip, Tag: c.tag, Out: out, Speak: supportedBy, OutAttrs: c.attrsOfMembers(out)})
	}
}

// speakFor keeps the version negotiation from excluding the unresponsive members. The
// negotiation considers only the versions that responsive members offer, so it could pick one
// that an unresponsive member does not support.
//
// To prevent that, the method lowers the highest version that this member offers. The new value is a version that the
// unresponsive members support too. If the offer changes, the method sends this member's [statement] again.
func (c *Core) speakFor(unresponsive []protocol.Range) {
	st := c.sync.states[c.self]
	offered := st.Max
	for _, r := range unresponsive {
		if includes(c.supported, r.Newest) {
			st.Max = min(st.Max, int(r.Newest))
		}
	}
	if st.Max < offered {
		c.send(message{Kind: kindState, Tag: c.tag, St: &st})
	}
}

func (c *Core) skipUnresponsive(from messaging.MemberID, m message) {
	if c.mode != ModeMeeting || m.Tag != c.tag || c.sync.chosen != nil {
		return
	}
	if len(m.Speak) != len(m.Out) {
		return // The sender runs 8dd9f1e, which does not notice that it is excluded.
	}
	for i, out := range m.Out {
		if _, stated := c.sync.states[out]; !stated {
			c.sync.out[out] = m.Speak[i]
		}
		if i < len(m.OutAttrs) {
			standIn := c.sync.states[from]
			standIn.Own = &m.OutAttrs[i]
			c.sync.standIns[out] = standIn
		}
	}
	c.tryChoose()
}

// allStatesEqual reports whether all members have the same state already.
func (c *Core) allStatesEqual() bool {
	first := c.sync.states[c.members[0]]
	for _, m := range c.members {
		st := c.sync.states[m]
		if st.Digest != first.Digest || st.offersSnapshot() {
			return false
		}
	}
	return true
}

// offersSnapshot reports whether a member has restored state from a snapshot. The state digest does not cover the
// restored state. Such a member can therefore have more state than the other members, even if all digests are equal.
func (s *statement) offersSnapshot() bool {
	return s.Resumed || !s.Running && s.Own != nil && (len(s.Own.Entries) > 0 || s.Own.Saved)
}

// sendParts sends the configuration, the status or both, if this member was chosen as their source.
func (c *Core) sendParts(ch choice) {
	if ch.config == c.self {
		bare := withoutStatus(c.root)
		c.sendPart(false, document.Compact(bare))
	}
	if ch.status == c.self {
		sp := statusPart{Entries: c.table.Entries(), Dampen: c.table.Dampening(), Done: c.results.part(), Grants: c.grants, Doubts: c.doubts}
		if st := document.Child(c.root, "status"); st != nil {
			sp.XML = document.Compact(st)
		}
		sp.Config, sp.Revisions = settingsDigest(c.root), c.revisions
		if c.sync.states[c.self].Resumed {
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
	size := min(max(minPartSize, (len(data)+maxParts-1)/maxParts), PartSize)
	total := max(1, (len(data)+size-1)/size)
	for i := range total {
		piece := data[i*size : min(len(data), (i+1)*size)]
		c.send(message{Kind: kindPart, Tag: c.tag, Part: &part{Status: status, Index: i, Total: total, Data: piece}})
	}
}

func (c *Core) onPart(from messaging.MemberID, m message) {
	ch := c.sync.chosen
	if c.mode != ModeMeeting || m.Tag != c.tag || ch == nil {
		return
	}
	into, sender := &c.sync.config, ch.config
	if m.Part.Status {
		into, sender = &c.sync.status, ch.status
	}
	if from != sender || into.done || m.Part.Index != into.next || (into.total != 0 && m.Part.Total != into.total) {
		return
	}
	c.sync.ticks = 0
	into.next, into.total = into.next+1, m.Part.Total
	into.data.Write(m.Part.Data)
	into.done = into.next == into.total
	if c.sync.config.done && c.sync.status.done {
		c.installMerged(*ch)
	}
}

// finishSync ends a synchronization and applies the held writes in order.
func (c *Core) finishSync() {
	held := c.sync.held
	states := c.sync.states
	c.sync = syncState{}
	c.mode, c.syncedSize = ModeReady, len(c.members)
	if c.resume != nil && !c.mayResume() {
		c.former.reason = replicasAbsent
	}
	c.reportDroppedGrants(c.former.grants, c.former.reason)
	c.resume, c.former, c.record.Granted = nil, formerGrants{}, c.grants
	if c.saved != nil {
		// Record the names of this node's attributes, because absent members still have a copy of the attributes from
		// before this daemon restarted.
		c.noteAttrNames(c.had.separations)
	}
	c.saved = nil
	if c.record.mark() != c.mark {
		c.persist()
	}
	c.newGroup(c.tag)
	c.splitAt, c.minority = operation.VersionOf(c.root), false
	c.notice(0, "replicas agree", "members", len(c.members), "version", c.splitAt.String(),
		"statements", len(states), "protocol", c.negotiated.version)
	for _, h := range held {
		if !slices.Contains(c.negotiated.refused, h.from) {
			c.apply(h.from, h.m)
		}
	}
	c.restoreTimers()
	c.answerCompletedWrites()
}
