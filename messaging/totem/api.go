// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// An Event is one input of the Totem state machine: *Start, *Recv, *Timer, *Submit,
// *SuspectDown, *SuspectCleared, *Leave, *SyncDone, *Reconfigure, *Persisted, *ForceGather
// or *Exclude.
type Event interface{ event() }

// A Start event starts the protocol.
//
// SavedRingSeq is the highest ring sequence number that this node has ever persisted, or 0
// if it has never persisted one. Ring IDs must never be reused. If the saved number was
// lost, pass a value that only increases, such as the Unix time shifted left by 8 bits.
//
// A node must write a ring's sequence number to disk before it joins that ring. The field Durable lets the node join
// its first ring without waiting for this write. To use the field, choose a number well above SavedRingSeq. Write that
// number to disk, set Durable to it, and then send the Start event. Otherwise, leave Durable at 0.
type Start struct{ SavedRingSeq, Durable uint64 }

// A Recv event carries a packet from another node. The caller must already have decrypted the packet and
// authenticated its sender, From. Within a batch of packets, the caller should pass tokens last, because a token
// can arrive before data packets that were sent earlier. The state machine retains Packet, so the caller must not
// modify it.
type Recv struct {
	From   messaging.NodeID
	Packet []byte
}

// A Timer event reports the expiry of a timer that a [SetTimer] action started.
type Timer struct{ ID TimerID }

// A Submit event queues an application message of at most messaging.MaxMessage plus 4 KiB.
// The state machine packs and fragments messages as needed, and takes ownership of Body.
// The caller must first check with [Core.Room] that the message fits in the queue.
type Submit struct {
	Body []byte
	// Flow identifies the local client that sends the message. The messages of one client are
	// always sent in order, but a small message may overtake the queued messages of other
	// clients (see Core.Quick). A message whose Flow is 0 never overtakes other messages.
	Flow uint64
	// The Sync field marks a sync message, which members use to exchange their state after a new ring is installed.
	// If Config.HoldForSync is set, only sync messages are sent until a [SyncDone] event arrives. A sync message is
	// valid for one ring only, so it is dropped if the ring changes before it is sent.
	Sync bool
}

// A SuspectDown event reports peers that the link layer considers dead.
//
// If several peers go silent at once, the caller must report them in one event, because the fault may be the local
// node's. Suppose that node 1 stops receiving all packets, but at first reports only node 2 as dead. Node 3 would
// believe that report and evict the healthy node 2.
type SuspectDown struct{ Nodes []messaging.NodeID }

// A SuspectCleared event reports that a node is reachable, either for the first time or again after
// a [SuspectDown] event. The state machine then contacts the node immediately. Any packet from the
// node also cancels an earlier SuspectDown event.
type SuspectCleared struct{ Node messaging.NodeID }

// A Leave event makes this node announce a clean departure. The state machine ignores all
// later events.
type Leave struct{}

// A SyncDone event reports that the layer above has finished synchronizing its state with the other members of the
// newly installed ring.
type SyncDone struct{}

// ForceGather makes an operational ring renegotiate its membership, at an
// administrator's request.
type ForceGather struct{}

// An Exclude event removes members from an operational ring. The layer above uses this event when a member is
// reachable but unusable. An excluded member may rejoin the ring. If a member is excluded repeatedly, it has to
// wait longer and longer before it can rejoin.
type Exclude struct{ Nodes []messaging.NodeID }

// A Reconfigure event changes the timers and limits while the protocol runs, without
// affecting the membership. The fields Self and Speaks cannot be changed. An invalid
// Config is ignored and produces a [Notice]. All nodes should receive the same values at
// about the same time.
type Reconfigure struct{ Config Config }

// A Persisted event reports that the ring sequence number Seq has been written to disk, as requested by a
// [PersistRingSeq] action. A node cannot join a ring until the ring's number is on disk. The state machine requests
// each write long before it needs the number. The caller may therefore do the write in the background, and keep passing
// other events to the state machine in the meantime.
type Persisted struct{ Seq uint64 }

func (*Persisted) event()      {}
func (*Start) event()          {}
func (*Recv) event()           {}
func (*Timer) event()          {}
func (*Submit) event()         {}
func (*SuspectDown) event()    {}
func (*SuspectCleared) event() {}
func (*Leave) event()          {}
func (*Reconfigure) event()    {}
func (*SyncDone) event()       {}
func (*ForceGather) event()    {}
func (*Exclude) event()        {}

// A TimerID identifies one of the protocol's timers.
type TimerID uint8

// An Action is an output of the Totem state machine. The caller must execute actions in
// order.
type Action interface{ action() }

// A Send action transmits a packet to one node, or to all other nodes if the To field is
// 0. Packets that this node sends to itself are handled internally. The state machine may
// retain Packet for retransmission, so the caller must encrypt it into a separate buffer.
type Send struct {
	To     messaging.NodeID
	Packet []byte
	// Token marks tokens and commit tokens, which must be sent after data packets.
	Token bool
}

// A SetTimer action starts or restarts a timer. The state machine tracks its own deadlines, so an early, late or
// duplicate expiry is harmless. The state machine restarts a running timer only if the new deadline is earlier
// than the old one.
type SetTimer struct {
	ID    TimerID
	After time.Duration
}

// StopTimer cancels a timer. It has no effect if the timer is not running.
type StopTimer struct{ ID TimerID }

// A PersistRingSeq action asks the caller to store the highest ring sequence number
// durably. The caller must answer with a [Persisted] event, but may do so later.
type PersistRingSeq struct{ Seq uint64 }

// Deliver passes an application message to the layer above, in total order. Ring is the
// configuration in which the message was sent. The receiver may retain Body but must
// not modify it.
type Deliver struct {
	From messaging.NodeID
	Ring messaging.RingID
	Body []byte
}

// ConfKind distinguishes the two kinds of configuration in extended virtual synchrony.
type ConfKind uint8

// The kinds of configuration.
const (
	Transitional ConfKind = 1
	Regular      ConfKind = 2
)

// ConfChange installs a configuration. A node's first configuration is Regular; after
// that, Transitional and Regular alternate.
//
// In a Transitional configuration, the Members field lists the nodes that move together from the
// old ring to the new ring. The Left field lists the other members of the old ring. The old ring's
// remaining messages are delivered after this configuration and before the next Regular
// configuration.
//
// In a Regular configuration, the Joined field lists the members that did not come directly from the old ring. For
// example, a member of the old ring might have been on a third ring in the meantime. That member appears in the
// Left field of the Transitional configuration, and then in the Joined field of the Regular configuration.
type ConfChange struct {
	Kind    ConfKind
	Ring    messaging.RingID
	Members []messaging.NodeID
	Joined  []messaging.NodeID
	Left    []messaging.NodeID
	// LeftClean lists the departed nodes that announced their departure. It is a subset of the Left
	// field.
	LeftClean []messaging.NodeID
	// Version is the protocol version used on this ring: the highest one that all
	// members support. It is set only for a Regular configuration.
	Version protocol.Version
}

// A Notice action reports an event for logging and statistics. Its Name is one of a fixed
// set of strings.
type Notice struct {
	Name string // e.g. "state_changed", "token_retransmitted"
	From string
	To   string
	Why  string
}

func (*Send) action()           {}
func (*SetTimer) action()       {}
func (*StopTimer) action()      {}
func (*PersistRingSeq) action() {}
func (*Deliver) action()        {}
func (*ConfChange) action()     {}
func (*Notice) action()         {}

// Summary of the core's API:
//
//	func New(cfg Config) (*Core, error)
//	func (c *Core) Step(now time.Duration, ev Event) []Action
//	func (c *Core) Room(size int) bool          // whether a message of that size can be submitted
//	func (c *Core) State() State                // gather, commit, recovery or operational
//	func (c *Core) Stats() Stats                // a copy of the counters and gauges
//	func (c *Core) Ring() messaging.RingID      // the installed ring
//	func (c *Core) Members() []messaging.NodeID // a sorted copy of its members
//	func (c *Core) Digest() uint64              // a hash of the state, for comparing replays
//
// The time argument of Step must come from a monotonic clock that keeps advancing while the host is suspended. The
// clock may count from any fixed point. Step never blocks.
//
// Step reuses the slice that it returns, and the actions in that slice, so they are valid only until the next
// call. Step does not reuse the data that an action refers to (Packet, Body, Members and so on), so the caller may
// keep that data.
