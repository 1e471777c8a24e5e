// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// Limits and timeouts of the replication state machine.
const (
	PartSize = 512 << 10 // maximum size of one chunk of a document, in bytes
	// minPartSize is the normal size of a chunk, in bytes. Larger chunks are used only if the document would
	// otherwise need more than maxParts chunks. Small chunks are preferred because a transfer counts as making
	// progress only when a whole chunk arrives.
	minPartSize = 32 << 10
	maxParts    = 1024
	maxHeld     = 100_000   // maximum number of requests held during a synchronization
	maxHeldLen  = 256 << 20 // maximum total size of the held requests, in bytes
	checkEvery  = 128       // number of writes between digest comparisons
	maxPatch    = 64 << 10

	// TickEvery is the interval between [Tick] events. Two timeouts of a synchronization are counted in
	// ticks. After skipAfter ticks, the group stops waiting for members that have not described their
	// documents. If the transfer of the chosen document stalls for restartSyncAfter ticks, the
	// synchronization restarts.
	TickEvery        = 500 * time.Millisecond
	skipAfter        = 4
	restartSyncAfter = 8
	maxSyncBackoff   = 3 // maximum number of times that restartSyncAfter is doubled
	// ticketWaitTicks limits how long a restarted replica waits for the other members of its former group, in ticks. It
	// applies only if the replica's snapshot contains a granted ticket. The limit must be shorter than the time for
	// which the controller waits for the CIB.
	ticketWaitTicks = 20
	// compareAfter is a delay in ticks. If no configuration write arrives for that long, the members compare the
	// digests of their documents.
	compareAfter = 2
	// diskTimeoutTicks is how many ticks a disk may be unresponsive before it counts as failed. This time is shorter
	// than the default timeout of a write, and longer than the pause between attempts to write to a failing disk.
	diskTimeoutTicks = 40
)

// An Event is an input to the replication state machine, [Core].
type Event interface{ event() }

// Joined reports that this replica has joined the process group. The field Self is its
// member ID. A [View] event follows.
type Joined struct{ Self messaging.MemberID }

// A View event reports a change in the membership of the process group.
type View struct{ Change *messaging.ConfigChange }

// Deliver carries a message from a member of the group, which may be this replica.
type Deliver struct {
	From messaging.MemberID
	Body []byte
	// Transitional is copied from [messaging.Message.Transitional]. If it is set, this
	// replica may have missed earlier messages.
	Transitional bool
}

// Lost reports that this replica is no longer in the group.
type Lost struct{}

// A Quorum event delivers the messaging layer's quorum view. One is sent after each
// [Joined] event and whenever the view changes.
type Quorum struct{ View messaging.QuorumView }

// Write submits a client's write. The caller chooses ID, which is returned in the [Answer].
type Write struct {
	ID   uint64
	Req  cib.Request
	Meta operation.Meta
	// NeedsQuorum makes a configuration change fail if the node loses quorum before the change is applied. If the node
	// keeps quorum but becomes isolated (see [Core.Isolation]), the answer waits until the isolation ends.
	NeedsQuorum bool
}

// SetAttr submits an update of a transient attribute.
type SetAttr struct {
	ID uint64
	Up attrs.Update
}

// A Stored event reports the result of a [Persist] action. If Err is nil, the documents of
// all Persist actions up to Index are on disk.
type Stored struct {
	Index uint64
	Err   error
}

// TimerFired reports that the dampening timer of an attribute has expired.
type TimerFired struct{ Name string }

// A Tick event reports that the interval TickEvery has passed. The caller must send ticks
// while [Core.Waiting] returns true.
type Tick struct{}

// A GiveUp event reports that the caller of a write has timed out. If the write is still
// unanswered, the replica answers it with an error that says whether the write may have
// taken effect.
type GiveUp struct{ ID uint64 }

func (*Joined) event()     {}
func (*View) event()       {}
func (*Deliver) event()    {}
func (*Lost) event()       {}
func (*Write) event()      {}
func (*SetAttr) event()    {}
func (*Stored) event()     {}
func (*TimerFired) event() {}
func (*GiveUp) event()     {}
func (*Tick) event()       {}
func (*Quorum) event()     {}

// An Action is an output of the replication state machine, [Core]. Actions must be
// executed in order.
type Action interface{ action() }

// Multicast sends a message to the group.
type Multicast struct{ Body []byte }

// Publish announces that the document changed from Old to New.
type Publish struct {
	Old, New *etree.Element
	Client   string
	// The Whole flag is set if the entire document was replaced by another member's document.
	Whole bool
	Op    cib.Op
}

// A Persist action asks the caller to store the document, and to answer with a [Stored]
// event. A later Persist supersedes all earlier ones.
type Persist struct {
	Index uint64
	Root  *etree.Element
	// Mark is the replication metadata. It is stored atomically with Root, and returned in [Config.Mark] at the
	// next start.
	Mark Mark
	// Replaced is set if a synchronization has replaced the configuration since the previous Persist.
	Replaced bool
}

// A Discard action asks the caller to save a document whose changes were lost in a merge. The caller must write that
// document to disk before it completes any later [Persist] action.
type Discard struct{ Root *etree.Element }

// A Checkpoint action asks the caller to save a snapshot. The snapshot must survive a
// restart of the daemon, but need not survive a reboot. If saving fails, the caller must
// remove the previous snapshot. Later actions must wait until the new snapshot is saved or
// the previous one is removed.
type Checkpoint struct{ Snapshot *Snapshot }

// Answer is the reply to a [Write] or [SetAttr].
type Answer struct {
	ID     uint64
	Result cib.Result
	Err    error
}

// A StartTimer action asks the caller to start a timer, and to send a [TimerFired] event
// when it expires. If a timer with the same name is already running, only the one that
// expires first is kept.
type StartTimer struct {
	Name  string
	After time.Duration
}

// A StopTimer action cancels the named timer of a [StartTimer] action, or all such timers if Name is "".
type StopTimer struct{ Name string }

// Notice is an event to be logged. Its Name is a constant, and is also used as a metric label.
type Notice struct {
	Level int // 0 for info, 1 for warning, 2 for error
	Name  string
	Attrs []any // alternating keys and values
}

func (*Multicast) action()  {}
func (*Publish) action()    {}
func (*Persist) action()    {}
func (*Answer) action()     {}
func (*StartTimer) action() {}
func (*StopTimer) action()  {}
func (*Notice) action()     {}
func (*Discard) action()    {}
func (*Checkpoint) action() {}

// Mode is the state of a replica.
type Mode string

// The modes of a replica.
const (
	ModeAlone   Mode = "alone"   // not in a group; serves only reads
	ModeMeeting Mode = "meeting" // the group is synchronizing its documents
	ModeReady   Mode = "ready"
	// ModeRefused means that the group uses a protocol version that this replica does not support. The
	// replica serves only reads.
	ModeRefused Mode = "refused"
)
