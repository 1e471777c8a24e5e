// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// A Core is one replica. It is not safe for concurrent use.
type Core struct {
	self   messaging.MemberID // zero while the replica is in no group
	node   messaging.NodeID
	root   *etree.Element
	writes operation.Series // on root
	table  attrs.Table
	done   answers // of numbered requests
	grants grants
	record record

	speaks protocol.Range // what this replica speaks
	terms  terms          // of the latest meeting

	membership
	ringState
	position
	storage

	ops      map[uint64]*op    // own writes, by sequence number
	waits    []*op             // those of them that are applied and not answered, by position
	byID     map[uint64]uint64 // the sequence number by the caller's; 0: it waits in asks
	asks     []*ask            // updates of attributes that are not sent yet
	gathered uint64            // sequence number of the updates under way, 0 for none
	seq      uint64
	stale    uint64 // the write that waited longest at the latest tick

	meet meeting
	out  []Action
}

// membership is what a replica knows about its group and the groups before it.
type membership struct {
	mode    Mode
	members []messaging.MemberID // without those that were refused
	tag     string               // names the group and meeting
	lineage string               // tag of the latest group in which this replica was ready
	group   string               // a short name for lineage that no other group has
	// along lists the members of that group that are still members.
	along   []messaging.MemberID
	metSize int             // number of members at the latest meeting
	splitAt cib.Version     // the version at the latest meeting, or when members last left
	had     map[string]bool // see [ownAttrs.Had]
	// cut is set if this is the smaller part of a group that fell apart, until the next meeting.
	cut bool
	// witnesses are the members' nodes whose records say that they are voters.
	witnesses []messaging.NodeID
	auth      authority
	hadQuorum bool // the latest known standing was above standingNone
}

// ringState is what a replica knows about the ring.
type ringState struct {
	watchesRing bool // Quorum events are delivered
	seed        string
	ringID      messaging.RingID // the latest ring that any event has named
	ring        *ringReport      // the latest quorum view
	reportSeq   uint64           // the sequence number of that view's ring
}

// position is the progress of the present group. It starts from zero in each group.
type position struct {
	applied    uint64 // number of writes applied
	acked      map[messaging.MemberID]echo
	own        echoing
	doubt      bool // a neighbor hangs or cannot store, so every member has to echo
	confirming bool // a confirmation from this member is in flight
	checks     []check
	outcomes   outcomes
	compareIn  int  // ticks until digests are compared; 0 if no comparison is due
	resyncing  bool // this member has asked for a meeting
}

// storage is what a replica knows about its disk and its snapshot.
type storage struct {
	persisted  uint64 // index of the latest Persist
	mark       Mark   // of the latest Persist
	stored     uint64 // index of the latest Persist that succeeded
	unstored   []unstored
	diskFailed bool   // the latest Stored reported an error
	diskTicks  int    // ticks for which a Persist has waited since the latest Stored
	overdue    uint64 // index of the latest Persist that was given up because the disk hangs
	promiseAt  uint64 // index of the Persist with the proposed term; 0 once that is reported

	resume        *savedStatus // left by the previous process; nil after the first meeting
	changes       uint64
	checkpointDue bool // the write being applied has changed a ticket
}

// op is an own write under way.
type op struct {
	id      uint64
	seq     uint64
	body    []byte
	sent    bool
	applied bool
	all     bool   // every member must have it
	asks    []*ask // the updates of attributes that it carries
	pos     uint64 // in the group, once applied
	persist uint64 // index that must be stored
	enough  bool   // enough members have it
	durable bool   // it has to be on enough disks, not only in enough memories
	// unconfirmed is set while the write lacks the stamp of the present group.
	unconfirmed bool
	quorate     bool // the group had quorum when the write was applied
	result      cib.Result
	err         error
}

// New creates a replica for a document that has no record. The replica expects no [Quorum] events
// and proposes no terms. A daemon uses [Start].
func New(root *etree.Element) *Core {
	return &Core{
		root:       root,
		grants:     grants{}.follow(root, ""),
		speaks:     protocol.Range{Oldest: Oldest, Newest: Newest},
		membership: membership{mode: ModeAlone, had: map[string]bool{}},
		ops:        map[uint64]*op{},
		byID:       map[uint64]uint64{},
	}
}

// Root gives the document. It is not to be changed.
func (c *Core) Root() *etree.Element { return c.root }

// Mode tells what the replica is at.
func (c *Core) Mode() Mode { return c.mode }

// Waiting reports whether the core needs [Tick] events.
func (c *Core) Waiting() bool {
	return c.mode == ModeMeeting || len(c.waits) > 0 || len(c.unstored) > 0 || c.mode == ModeReady && c.compareIn > 0
}

// AwaitsDisk reports whether an answer, on this node or another, waits for [Stored].
func (c *Core) AwaitsDisk() bool {
	return c.promiseAt > 0 || c.own.wanted.durable > c.progress().durable ||
		slices.ContainsFunc(c.waits, func(o *op) bool { return o.persist > c.stored })
}

// tick handles members and disks that hang, and the comparison of digests.
func (c *Core) tick() {
	c.watchDisk()
	if c.mode == ModeMeeting {
		c.hurry()
	}
	if c.mode != ModeReady {
		return
	}
	c.compareWhenQuiet()
	if len(c.waits) > 0 && !c.waits[0].enough {
		if c.stale == c.waits[0].seq {
			c.askAll()
		}
		c.stale = c.waits[0].seq
	}
}

// Members counts the members of the group.
func (c *Core) Members() int { return len(c.members) }

// Attrs lists transient attributes.
func (c *Core) Attrs(name, node string) []cib.Attr { return c.table.List(c.root, name, node) }

// Table returns a copy of what is remembered of transient attributes.
func (c *Core) Table() attrs.Table { return attrs.Load(c.table.Entries(), nil) }

// Step handles one event. The actions are valid until the next Step.
func (c *Core) Step(ev Event) []Action {
	c.out = c.out[:0]
	switch ev := ev.(type) {
	case *Joined:
		c.self, c.node = ev.Self, ev.Self.Node
		c.sendWaiting()
	case *Quorum:
		c.ringChanged(ev.View)
	case *View:
		c.view(ev.Change)
	case *Deliver:
		c.deliver(ev.From, ev.Body)
	case *Lost:
		c.lost()
	case *Write:
		c.submit(ev.ID, message{Kind: kindWrite, Req: (*sentRequest)(&ev.Req), Meta: &ev.Meta})
	case *SetAttr:
		c.update(ev.ID, ev.Up)
	case *Stored:
		c.diskTicks, c.overdue = 0, 0
		c.storedTo(ev)
	case *TimerFired:
		c.send(message{Kind: kindFlush, Name: ev.Name})
	case *Tick:
		c.tick()
	case *GiveUp:
		c.giveUp(ev.ID)
	}
	c.gather()
	return c.out
}

func (c *Core) giveUp(id uint64) {
	seq, waits := c.byID[id]
	if !waits {
		return
	}
	delete(c.byID, id)
	o := c.ops[seq]
	switch {
	case seq == 0:
		c.asks = slices.DeleteFunc(c.asks, func(a *ask) bool { return a.id == id })
	case o != nil && !o.sent:
		delete(c.ops, seq)
	default:
		c.act(&Answer{ID: id, Err: &cib.Error{
			Code: cib.CodeTimeout, What: cib.OutcomeOpen,
			Msg: "Timer expired: the change was not confirmed in time, whether it is in effect is not known",
		}})
		return
	}
	c.act(&Answer{ID: id, Err: Unsent("", c.mode == ModeAlone)})
}

// Unsent says that the time of a write was over before it was sent.
func Unsent(op cib.Op, alone bool) error {
	msg := "Timer expired: others are before it, the change was not made"
	if alone {
		msg = "Timer expired: this node is not connected to the cluster (is messagingd running?), the change was not made"
	}
	return &cib.Error{Code: cib.CodeTimeout, Op: op, What: cib.OutcomeLater, Msg: msg}
}

func (c *Core) act(a Action) { c.out = append(c.out, a) }

func (c *Core) notice(level int, name string, attrs ...any) {
	c.act(&Notice{Level: level, Name: name, Attrs: attrs})
}

func (c *Core) send(m message) {
	if c.self == (messaging.MemberID{}) {
		return
	}
	m.Proto = uint8(c.terms.version)
	c.act(&Multicast{Body: encode(&m)})
}

func (c *Core) submit(id uint64, m message) {
	if c.mode == ModeRefused {
		c.act(&Answer{ID: id, Err: c.refused()})
		return
	}
	if err := c.refuses(&m); err != nil {
		c.act(&Answer{ID: id, Err: err})
		return
	}
	c.seq++
	all := m.All
	m.Proto, m.Seq, m.All = uint8(c.terms.version), c.seq, all || c.doubt
	o := &op{id: id, seq: c.seq, body: encode(&m), all: all}
	c.ops[c.seq] = o
	c.byID[id] = c.seq
	c.sendOp(o)
}

func (c *Core) sendOp(o *op) {
	if c.self == (messaging.MemberID{}) {
		return
	}
	o.sent = true
	c.act(&Multicast{Body: o.body})
}

// ordered gives the own writes in the order of their making.
func (c *Core) ordered() []*op {
	all := make([]*op, 0, len(c.ops))
	for _, o := range c.ops {
		all = append(all, o)
	}
	slices.SortFunc(all, func(a, b *op) int { return cmp.Compare(a.seq, b.seq) })
	return all
}

func (c *Core) sendWaiting() {
	for _, o := range c.ordered() {
		if !o.sent {
			c.sendOp(o)
		}
	}
}

func (c *Core) finish(o *op) {
	delete(c.ops, o.seq)
	if o.seq == c.gathered {
		c.gathered = 0
	}
	if o.asks != nil {
		c.finishAll(o)
		return
	}
	if c.byID[o.id] != o.seq {
		return
	}
	delete(c.byID, o.id)
	c.act(&Answer{ID: o.id, Result: o.result, Err: o.err})
}

// lost forgets the group. What was sent may or may not happen elsewhere.
func (c *Core) lost() {
	for _, o := range c.ordered() {
		if o.sent {
			o.err = &cib.Error{Code: cib.CodeDisconnect, Msg: "Connection to the cluster was lost: whether the change is in effect is not known", What: cib.OutcomeOpen}
			c.finish(o)
		}
	}
	c.waits = nil
	c.parted()
	c.auth, c.promiseAt, c.position = authority{}, 0, position{}
	c.ring, c.ringID = nil, messaging.RingID{}
	c.self, c.members, c.mode = messaging.MemberID{}, nil, ModeAlone
	c.lineage, c.tag, c.along = "", "", nil
	c.meet, c.terms = meeting{}, terms{}
}

// view handles a change of the group.
func (c *Core) view(ch *messaging.ConfigChange) {
	before := c.members
	if ch.Ring.Seq >= c.ringID.Seq {
		c.ringID = ch.Ring
	}
	if c.resume != nil && c.resume.Ring != ch.Ring {
		c.resume = nil // nodes have come or gone since, or this one's stack was restarted
	}
	if len(ch.Joined) > 0 || len(c.without(ch.Members)) == 0 {
		c.terms.refused = nil // somebody may have been upgraded, or only they are left
	}
	c.members = c.without(ch.Members)
	if c.mode == ModeReady {
		c.along = before
		c.shrunk(before)
	}
	wereAlong := len(c.along)
	c.along = slices.DeleteFunc(slices.Clone(c.along), func(m messaging.MemberID) bool {
		is := func(ch messaging.MemberChange) bool { return ch.Member == m }
		return slices.ContainsFunc(ch.Joined, is) || slices.ContainsFunc(ch.Left, is)
	})
	if len(c.along) < wereAlong {
		c.auth = authority{} // those who left may have continued without this member
	}
	c.forgetDeparted(ch.Left)
	if c.mode == ModeRefused && c.terms.refused != nil {
		return
	}
	if c.mode == ModeReady && len(ch.Joined) == 0 {
		c.notice(0, "member left", "members", len(c.members))
		// The same members may have been a group before: the tag tells the two apart.
		c.newGroup(chain(c.tag, ch))
		c.settle()
		if c.table.Pending() && c.members[0] == c.self {
			c.send(message{Kind: kindFlush})
		}
		return
	}
	c.beginMeeting(tagOf(ch), false)
	c.settle()
}

// newGroup starts counting positions from zero.
func (c *Core) newGroup(tag string) {
	c.tag, c.lineage = tag, tag
	// Tags repeat if the messaging layer has lost its ring number.
	c.group = shortHash(tag, c.record.Promised, c.record.Last, operation.VersionOf(c.root))
	c.position = position{acked: map[messaging.MemberID]echo{}}
	c.changes++
	for i := range c.unstored {
		c.unstored[i].pos = 0
	}
	for _, o := range c.waits {
		o.pos = 0 // all members have applied it
	}
	c.unconfirm()
	c.resetAuthority()
	c.checkpoint()
}

// tagOf names a group by its ring and members. A meeting has a member or a ring
// that was in no group before.
func tagOf(ch *messaging.ConfigChange) string {
	return fmt.Sprintf("%s %v", ch.Ring, ch.Members)
}

func chain(before string, ch *messaging.ConfigChange) string {
	sum := sha256.Sum256([]byte(before))
	return tagOf(ch) + " " + hex.EncodeToString(sum[:8])
}

// digest is that of document and table.
func (c *Core) digest() string {
	h := sha256.New()
	h.Write(document.Compact(c.root))
	h.Write(encode(c.table.Entries()))
	h.Write(c.done.sum)
	return hex.EncodeToString(h.Sum(nil))
}
