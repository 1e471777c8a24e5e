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

// Limits and timeouts of the core.
const (
	PartSize   = 512 << 10 // maximum size of one chunk of a document, in bytes
	maxParts   = 1024
	maxHeld    = 100_000   // maximum number of requests held during a synchronization
	maxHeldLen = 256 << 20 // maximum total size of the held requests, in bytes
	checkEvery = 128       // number of writes between digest comparisons
	maxPatch   = 64 << 10

	// TickEvery is the interval between [Tick] events. A synchronization continues without a member that
	// has sent no statement after skipAfter ticks. It restarts if the chosen members send nothing for
	// restartSyncAfter ticks.
	TickEvery        = 500 * time.Millisecond
	skipAfter        = 4
	restartSyncAfter = 8
	// compareAfter is the number of ticks without a configuration write after which digests are compared.
	compareAfter = 2
	// hangsAfter is the number of ticks after which a disk that does not answer counts as failed.
	// It is below the default timeout of a write, and above the pause between attempts on a failing disk.
	hangsAfter = 40
)

// An Event is an input to the core.
type Event interface{ event() }

// Joined reports that this replica has joined the group as the member Self. A [View] follows.
type Joined struct{ Self messaging.MemberID }

// View reports a membership change of the group.
type View struct{ Change *messaging.ConfigChange }

// Deliver carries a message from a member of the group, which may be this replica.
type Deliver struct {
	From messaging.MemberID
	Body []byte
	// Transitional is [messaging.Message.Transitional]: earlier messages may be missing.
	Transitional bool
}

// Lost reports that this replica is no longer in the group.
type Lost struct{}

// Quorum delivers the messaging layer's quorum view: after each Joined, and whenever it changes.
type Quorum struct{ View messaging.QuorumView }

// Write submits a client's write. The caller chooses ID, which is returned in the [Answer].
type Write struct {
	ID   uint64
	Req  cib.Request
	Meta operation.Meta
}

// SetAttr submits an update of a transient attribute.
type SetAttr struct {
	ID uint64
	Up attrs.Update
}

// Stored reports the result of a [Persist]. If Err is nil, everything up to Index is on disk.
type Stored struct {
	Index uint64
	Err   error
}

// TimerFired reports that the dampening timer of an attribute has expired.
type TimerFired struct{ Name string }

// Tick reports that TickEvery has passed. The core needs ticks while [Core.Waiting] is true.
type Tick struct{}

// GiveUp reports that the caller of a write has timed out. If the write is still unanswered, the core
// answers it with an error that says whether it may have taken effect.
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

// An Action is an output of the core. Actions must be executed in order.
type Action interface{ action() }

// Multicast sends a message to the group.
type Multicast struct{ Body []byte }

// Publish announces that the document changed from Old to New.
type Publish struct {
	Old, New *etree.Element
	Client   string
	// Whole is set if the document was replaced by another member's document.
	Whole bool
	Op    cib.Op
}

// Persist asks for the document to be stored and must be answered with [Stored]. A later Persist supersedes
// all earlier ones.
type Persist struct {
	Index uint64
	Root  *etree.Element
	// Mark is stored atomically with Root, and returned in [Config.Mark] at the next start.
	Mark Mark
}

// Discard saves a document whose changes were lost in a merge. The document must be on disk before
// any later Persist is.
type Discard struct{ Root *etree.Element }

// Checkpoint saves a snapshot where it survives this process but not this boot. It must be saved, or
// the previous snapshot removed, before any later action is run.
type Checkpoint struct{ Snapshot *Snapshot }

// Answer is the reply to a [Write] or [SetAttr].
type Answer struct {
	ID     uint64
	Result cib.Result
	Err    error
}

// StartTimer asks for a [TimerFired] event. If a timer with the same name is running, it is left alone.
type StartTimer struct {
	Name  string
	After time.Duration
}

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
