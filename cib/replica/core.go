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

// A Core is the state machine of one CIB replica. It is not safe for concurrent use.
type Core struct {
	self    messaging.MemberID // zero while the replica is in no group
	node    messaging.NodeID
	root    *etree.Element
	writes  operation.Series // applies writes to root
	table   attrs.Table
	results resultCache // results of recent requests that have an ID
	grants  grants
	doubts  doubts
	record  record
	// The section field is a unique ID for the status section. Each process starts with an empty status section
	// and a new ID. When a synchronization chooses one member's status section, all members adopt the ID of that
	// section.
	section         string
	sectionHadTerm  bool    // see [statement.SectionHadTerm]
	unstoredPromise promise // see [statement.Unstored]

	supported  protocol.Range // protocol versions that this replica supports
	negotiated negotiation    // protocol version agreed at the latest synchronization

	membership
	ringState
	position
	storage

	ops           map[uint64]*pendingWrite // this replica's unanswered writes, by sequence number
	waits         []*pendingWrite          // unanswered writes that are already applied, in order
	byID          map[uint64]uint64        // maps the caller's ID to the sequence number, or 0 if unsent
	queuedUpdates []*pendingUpdate         // attribute updates that have not been sent yet
	batchInFlight uint64                   // sequence number of the batch in flight, or 0
	seq           uint64
	stale         uint64 // sequence number of the oldest waiting write, as of the latest tick

	sync syncState
	out  []Action
}

// membership holds what a replica knows about its current process group and about
// the groups that it was in before.
type membership struct {
	mode    Mode
	members []messaging.MemberID // does not include excluded members
	tag     string               // identifies the current group and synchronization
	lineage string               // tag of the latest group in which this replica reached ModeReady
	group   string               // short, unique name of the latest group in which this replica was ready
	// The continuing field lists the members that have stayed in the process group ever since this
	// replica was last in [ModeReady].
	continuing []messaging.MemberID
	syncedSize int         // number of members at the latest synchronization
	splitAt    cib.Version // the CIB version when the group last synchronized or lost members
	had        attrHistory
	revisions  revisions
	// The minority flag is set if the group split and this replica is in the smaller part. The next
	// synchronization clears the flag.
	minority bool
	// presentVoters lists the nodes in the group that are voters. A node becomes a voter by storing the document during
	// a major [term]. A term is major if a majority of the replicas established it. See record.Voter.
	presentVoters []messaging.NodeID
	auth          quorumState
	reports       map[messaging.MemberID]*ringReport // each member's latest report in this group
	// The hadQuorum flag records whether this member has quorum (see [Core.standingOf]). While
	// the quorum state is unknown, the flag keeps its last known value.
	hadQuorum  bool
	fresh      freshness
	lostQuorum bool // see [statement.LostQuorum]
	continuity continuity
}

// ringState is what a replica knows about the ring.
type ringState struct {
	watchesRing bool // this replica receives Quorum events
	seed        string
	ringID      messaging.RingID // the most recent ring ID from any kind of event
	groupRing   uint64           // the latest ring number in the group's views and ring reports, on which all members agree
	ring        *ringReport      // the latest quorum view
	completeIn  uint64           // the ring in which the previous process had missed no change, or 0
}

// A position tracks how far the writes of the current group have been applied and
// acknowledged. It is reset for each new group.
type position struct {
	applied uint64 // number of writes applied
	acked   map[messaging.MemberID]echo
	own     echoState
	// echoAll is set if this member must ask all members to acknowledge its writes. That is necessary if a member that
	// normally acknowledges them hangs or has a failed disk.
	echoAll    bool
	confirming bool // this member has sent a kindConfirm message that is still in flight
	checks     []digestSample
	outcomes   resultChecksums
	compareIn  int  // ticks until digests are compared; 0 if no comparison is due
	resyncing  bool // this member has asked for a synchronization
}

// storage holds what a replica knows about its disk and its snapshot.
type storage struct {
	persisted  uint64 // index of the latest Persist
	mark       Mark   // replication metadata of the latest Persist action
	stored     uint64 // index of the latest Persist that succeeded
	unstored   []pendingPersist
	diskFailed bool   // the latest Stored event reported an error
	diskTicks  int    // ticks spent waiting for the disk since the latest Stored event
	overdue    uint64 // index of the latest Persist that timed out
	promiseAt  uint64 // index of the Persist action for the proposed term; 0 once success is reported

	resume *savedStatus // snapshot of the previous process; nil after the first synchronization
	// The saved field holds the snapshot until the first synchronization ends. Unlike resume, it is kept even if the
	// status section must not be restored, because it supplies this node's own attributes.
	saved         *savedStatus
	former        formerGrants
	changes       uint64
	checkpointDue bool // the write being applied has changed a ticket
}

// pendingWrite is an unanswered write that originated at this replica.
type pendingWrite struct {
	id      uint64
	seq     uint64
	body    []byte
	sent    bool
	applied bool
	all     bool             // every member must confirm the write, not just a majority
	updates []*pendingUpdate // the attribute updates in the message, if it is a batch
	pos     uint64           // position in the group's message order, once applied
	persist uint64           // index of the Persist that must succeed before the reply
	enough  bool             // enough members have confirmed the write
	effect  effect
	// The unconfirmed flag is set if the write was applied before the current [term] began. Before such a write can be
	// acknowledged, the group must give it a write number ([stamp]) in the current term and store it again.
	unconfirmed bool
	quorate     bool // the write was accepted or applied with quorum, and must not be acknowledged without it
	isUnforced  bool // see [Write.NeedsQuorum]
	anyDisks    bool // see [cib.Request.AnyDisks]
	ticks       int  // how long the write has waited since it was applied
	result      cib.Result
	err         error
}

// The durable method reports whether the write must be on the members' disks before it is acknowledged.
// Other writes only need to be applied.
func (o *pendingWrite) durable() bool { return o.effect > affectsStatus }

// New creates a replica for a document without replication metadata. Such a replica
// expects no [Quorum] events and never proposes an election term. The daemon uses [Start]
// instead.
func New(root *etree.Element) *Core {
	return &Core{
		root:      root,
		grants:    grants{}.updatedFrom(root, ""),
		supported: protocol.Range{Oldest: Oldest, Newest: Newest},
		mode:      ModeAlone,
		ops:       map[uint64]*pendingWrite{},
		byID:      map[uint64]uint64{},
	}
}

// Root returns the document. The caller must not modify it.
func (c *Core) Root() *etree.Element { return c.root }

// Mode returns the state of the replica.
func (c *Core) Mode() Mode { return c.mode }

// Waiting reports whether the core needs [Tick] events.
func (c *Core) Waiting() bool {
	return c.mode == ModeMeeting || len(c.waits) > 0 || len(c.unstored) > 0 || c.mode == ModeReady && c.compareIn > 0
}

// AwaitsDisk reports whether any write is waiting for this replica's disk, that is, for its next
// [Stored] event. The write may come from this node or from another.
func (c *Core) AwaitsDisk() bool {
	return c.promiseAt > 0 || c.own.wanted.durable > c.progress().durable ||
		slices.ContainsFunc(c.waits, func(o *pendingWrite) bool { return o.persist > c.stored })
}

// tick handles the timeouts for unresponsive members and disks, and starts a comparison of
// digests when one is due.
func (c *Core) tick() {
	c.checkDiskTimeout()
	if c.mode == ModeMeeting {
		c.checkSyncProgress()
	}
	if c.mode != ModeReady {
		return
	}
	c.checkOutdatedTimeout()
	c.checkSlowDisks()
	c.compareWhenQuiet()
	if len(c.waits) > 0 && !c.waits[0].enough {
		if c.stale == c.waits[0].seq {
			c.requestEchoFromAll()
		}
		c.stale = c.waits[0].seq
	}
}

// Members returns the number of members in the group.
func (c *Core) Members() int { return len(c.members) }

// Attrs lists transient attributes.
func (c *Core) Attrs(name, node string) []cib.Attr { return c.table.List(c.root, name, node) }

// Table returns a copy of the table of transient attributes.
func (c *Core) Table() attrs.Table { return attrs.Load(c.table.Entries(), nil) }

// Step handles one event and returns the resulting actions. The actions are valid until
// the next call of Step.
func (c *Core) Step(ev Event) []Action {
	c.out = c.out[:0]
	switch ev := ev.(type) {
	case *Joined:
		c.self, c.node = ev.Self, ev.Self.Node
		c.sendWaiting()
	case *Quorum:
		c.onQuorumView(ev.View)
	case *View:
		c.onViewChange(ev.Change)
	case *Deliver:
		c.deliver(ev)
	case *Lost:
		c.onGroupLost()
	case *Write:
		c.submit(ev.ID, message{Kind: kindWrite, Req: (*sentRequest)(&ev.Req), Meta: &ev.Meta})
		if o := c.ops[c.byID[ev.ID]]; o != nil {
			o.quorate, o.isUnforced = ev.NeedsQuorum, ev.NeedsQuorum
		}
	case *SetAttr:
		c.submitUpdate(ev.ID, ev.Up)
	case *Stored:
		c.diskTicks, c.overdue = 0, 0
		c.onStored(ev)
	case *TimerFired:
		c.send(message{Kind: kindFlush, Name: ev.Name})
	case *Tick:
		c.tick()
	case *GiveUp:
		c.giveUp(ev.ID)
	}
	c.sendBatch()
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
		c.queuedUpdates = slices.DeleteFunc(c.queuedUpdates, func(a *pendingUpdate) bool { return a.id == id })
	case o != nil && !o.sent:
		delete(c.ops, seq)
	default:
		c.act(&Answer{ID: id, Err: &cib.Error{
			Code: cib.CodeTimeout, What: cib.OutcomeOpen,
			Msg: "Timer expired: the change was not confirmed in time, and it is not known whether it took effect",
		}})
		return
	}
	c.act(&Answer{ID: id, Err: Unsent("", c.mode == ModeAlone)})
}

// Unsent returns the error for a write that timed out before it was sent. The argument alone is true if the
// replica is not in a group.
func Unsent(op cib.Op, alone bool) error {
	msg := "Timer expired while earlier requests were being processed: the change was not made"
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
	m.Proto = uint8(c.negotiated.version)
	c.act(&Multicast{Body: encode(&m)})
}

func (c *Core) submit(id uint64, m message) {
	if c.mode == ModeRefused {
		c.act(&Answer{ID: id, Err: c.excludedError()})
		return
	}
	if err := cmp.Or(c.checkCurrent(&m), c.checkAccess(&m)); err != nil {
		c.act(&Answer{ID: id, Err: err})
		return
	}
	c.seq++
	m.Proto, m.Seq, m.All = uint8(c.negotiated.version), c.seq, c.echoAll
	o := &pendingWrite{id: id, seq: c.seq, body: encode(&m), anyDisks: m.Req != nil && m.Req.AnyDisks}
	c.ops[c.seq] = o
	c.byID[id] = c.seq
	c.sendOp(o)
}

func (c *Core) sendOp(o *pendingWrite) {
	if c.self == (messaging.MemberID{}) {
		return
	}
	o.sent = true
	c.act(&Multicast{Body: o.body})
}

// pendingInOrder returns this replica's unanswered writes in the order in which they were
// submitted.
func (c *Core) pendingInOrder() []*pendingWrite {
	all := make([]*pendingWrite, 0, len(c.ops))
	for _, o := range c.ops {
		all = append(all, o)
	}
	slices.SortFunc(all, func(a, b *pendingWrite) int { return cmp.Compare(a.seq, b.seq) })
	return all
}

func (c *Core) sendWaiting() {
	for _, o := range c.pendingInOrder() {
		if !o.sent {
			c.sendOp(o)
		}
	}
}

func (c *Core) finish(o *pendingWrite) {
	delete(c.ops, o.seq)
	if o.seq == c.batchInFlight {
		c.batchInFlight = 0
	}
	if o.updates != nil {
		c.finishBatch(o)
		return
	}
	if c.byID[o.id] != o.seq {
		return
	}
	delete(c.byID, o.id)
	c.act(&Answer{ID: o.id, Result: o.result, Err: o.err})
}

// onGroupLost resets the group state after this replica has dropped out of its group.
// Writes that were already sent fail with an unknown outcome, because other members may
// have applied them.
func (c *Core) onGroupLost() {
	for _, o := range c.pendingInOrder() {
		if o.sent {
			o.err = &cib.Error{
				Code: cib.CodeDisconnect,
				Msg:  "Connection to the cluster was lost: it is not known whether the change took effect",
				What: cib.OutcomeOpen,
			}
			c.finish(o)
		}
	}
	c.waits = nil
	if c.mode == ModeReady {
		c.continuing = c.members
	}
	c.splitAt, c.position = operation.VersionOf(c.root), position{}
	c.noteSeparation(c.continuing)
	c.leaveTerm()
	c.setContinuity(interrupted)
	c.ring, c.ringID, c.fresh = nil, messaging.RingID{}, freshness{}
	c.self, c.members, c.mode = messaging.MemberID{}, nil, ModeAlone
	c.lineage, c.tag, c.continuing = "", "", nil
	c.sync, c.negotiated = syncState{}, negotiation{}
}

// onViewChange handles a membership change.
func (c *Core) onViewChange(ch *messaging.ConfigChange) {
	before := c.members
	c.groupRing = ch.Ring.Seq
	if ch.Ring.Seq >= c.ringID.Seq {
		c.enterRing(ch.Ring)
	}
	if c.resume != nil && c.resume.Ring != ch.Ring {
		// The snapshot was taken in a different ring, so do not restore the status section from it. Either the
		// ring's membership has changed, or this node's cluster stack has restarted.
		c.resume, c.former.reason = nil, ringChanged
	}
	if len(ch.Joined) > 0 || len(c.withoutExcluded(ch.Members)) == 0 {
		// Some members may have been excluded because they do not support the group's protocol
		// version. Readmit them in two cases. If a node is joining, it might be an excluded
		// node that has since been upgraded. If only excluded members remain, the group would
		// otherwise be empty.
		c.negotiated.refused = nil
	}
	c.members = c.withoutExcluded(ch.Members)
	if c.mode == ModeReady {
		c.continuing = before
		c.onMembersLeft(before, ch.Left)
	}
	together := c.continuing
	c.continuing = slices.DeleteFunc(slices.Clone(c.continuing), func(m messaging.MemberID) bool {
		is := func(ch messaging.MemberChange) bool { return ch.Member == m }
		return slices.ContainsFunc(ch.Joined, is) || slices.ContainsFunc(ch.Left, is)
	})
	if len(c.continuing) < len(together) {
		c.noteSeparation(together)
		c.leaveTerm() // the departed members might have continued to write without this replica
		c.dropInherited()
	}
	c.noteNodesDown(ch.Left)
	c.forgetDeparted(ch.Left)
	if c.mode == ModeRefused && c.negotiated.refused != nil {
		return
	}
	if c.mode == ModeReady && len(ch.Joined) == 0 {
		c.notice(0, "member left", "members", len(c.members))
		// Derive the tag that identifies the new group from the current tag. The member list alone
		// would not give a unique tag, because the same members may have formed a group before.
		c.newGroup(deriveTag(c.tag, ch))
		c.answerCompletedWrites()
		c.restoreTimers()
		return
	}
	c.beginSync(tagOf(ch), false)
	c.answerCompletedWrites()
}

// newGroup starts a new group, in which the positions of writes are counted from zero.
func (c *Core) newGroup(tag string) {
	c.tag, c.lineage = tag, tag
	// Give the group a unique name by hashing its tag together with the document's replication metadata and version.
	// The tag alone could repeat, because it depends on the ring number, and ring numbers are reused if the messaging
	// layer loses its stored state.
	c.group = shortHash(tag, c.record.Promised, c.record.Last, operation.VersionOf(c.root))
	c.position = position{acked: map[messaging.MemberID]echo{}}
	c.changes++
	for i := range c.unstored {
		c.unstored[i].pos = 0
	}
	for _, o := range c.waits {
		o.pos = 0 // all remaining members have applied the write
	}
	c.resetQuorumState()
	c.checkpoint()
}

// tagOf returns a tag that identifies a group by its ring and its members. Two synchronizations normally have different
// tags, because the later one has a new ring or at least one new member. However, if a member joins and leaves again
// during one synchronization, the group has its former ring and members, and thus gets its former tag again.
func tagOf(ch *messaging.ConfigChange) string {
	return fmt.Sprintf("%s %v", ch.Ring, ch.Members)
}

func deriveTag(before string, ch *messaging.ConfigChange) string {
	sum := sha256.Sum256([]byte(before))
	return tagOf(ch) + " " + hex.EncodeToString(sum[:8])
}

// digest returns a digest of the replicated state: the document, the attribute table and the remembered results.
func (c *Core) digest() string {
	h := sha256.New()
	h.Write(document.Compact(c.root))
	h.Write(encode(c.table.Entries()))
	h.Write(c.results.sum)
	return hex.EncodeToString(h.Sum(nil))
}
