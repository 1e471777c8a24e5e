// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// An Event is one input of the core: *Start, *Recv, *Timer, *Submit,
// *SuspectDown, *SuspectCleared, *Leave, *SyncDone, *Reconfigure, *Persisted,
// *ForceGather, *Exclude.
type Event interface{ event() }

// Start starts the protocol. SavedRingSeq is the highest ring sequence number that this
// node has ever persisted, or 0 if there is none. Ring IDs must never be reused, so if
// the saved number was lost, pass a value that only increases, such as the Unix time
// shifted left by 8 bits. Durable is the highest number that the shell has already
// persisted for this start, or 0 if it has persisted none.
type Start struct{ SavedRingSeq, Durable uint64 }

// Recv is a packet received from another node. Packet is plaintext: the shell has
// already decrypted it and authenticated From. Within a batch of packets, the shell
// should pass tokens last, because a token can overtake data. The core retains Packet,
// so the caller must not modify it.
type Recv struct {
	From   messaging.NodeID
	Packet []byte
}

// Timer is the expiry of a timer that SetTimer started.
type Timer struct{ ID TimerID }

// Submit queues an application message of at most messaging.MaxMessage plus 4 KiB. The
// core packs and fragments messages as needed. The shell must first check with
// Core.Room that the message fits in the queue. The core takes ownership of Body.
type Submit struct {
	Body []byte
	// Flow identifies the local sender. Messages of one flow stay in order. A small
	// message may overtake queued messages of other flows if its own flow has none
	// queued; see Core.Quick. Messages of flow 0 never overtake.
	Flow uint64
	// Sync marks a message as part of the synchronization that follows a regular
	// configuration. With Config.HoldForSync, sync messages are sent immediately while
	// other messages wait for SyncDone. Sync messages that are still queued at the next
	// regular configuration are stale and are dropped.
	Sync bool
}

// SuspectDown reports peers that the link layer considers dead. Peers that went silent
// together must be reported in one event. Otherwise a node that can no longer receive
// anything would accuse one peer first, and the other peers would believe it.
type SuspectDown struct{ Nodes []messaging.NodeID }

// SuspectCleared withdraws a SuspectDown, or reports that a node is reachable for the
// first time. The core contacts the node immediately. Any packet from the node also
// clears the suspicion.
type SuspectCleared struct{ Node messaging.NodeID }

// Leave announces a clean departure. The core ignores all later events.
type Leave struct{}

// SyncDone reports that the layer above has finished synchronizing after the latest
// regular configuration.
type SyncDone struct{}

// ForceGather makes an operational ring renegotiate its membership, at an
// administrator's request.
type ForceGather struct{}

// Exclude removes members from an operational ring because the layer above cannot work
// with them, although they are reachable. They may rejoin, with increasing backoff if
// they are excluded repeatedly.
type Exclude struct{ Nodes []messaging.NodeID }

// Reconfigure changes the timers and limits of a running core. Self and Speaks cannot
// be changed. An invalid Config is ignored and produces a Notice. All nodes should
// receive the same values at about the same time. The membership is not affected.
type Reconfigure struct{ Config Config }

// Persisted is the response to PersistRingSeq and reports that Seq is durable. The core
// asks well before it needs the number, so the shell may respond late and deliver other
// events in the meantime. The core does not agree to a ring until that ring's number is
// durable.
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

// TimerID names a timer of the core.
type TimerID uint8

// An Action is an output of the core. The shell must execute actions in order.
type Action interface{ action() }

// Send transmits a packet to one node, or to all other nodes if To is 0. The core
// handles packets to itself internally. The core may retain Packet for retransmission,
// so the shell must encrypt it into a separate buffer.
type Send struct {
	To     messaging.NodeID
	Packet []byte
	// Token marks tokens and commit tokens, which must be sent after data packets.
	Token bool
}

// SetTimer starts or restarts a timer. The core tracks its own deadlines, so an early,
// late or duplicate expiry is harmless. The core resets a running timer only if the
// deadline moves earlier.
type SetTimer struct {
	ID    TimerID
	After time.Duration
}

// StopTimer cancels a timer. It has no effect if the timer is not running.
type StopTimer struct{ ID TimerID }

// PersistRingSeq asks the shell to store the highest ring sequence number durably. The
// shell responds with *Persisted, possibly later.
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
// In a Transitional configuration, Members are the nodes that move together from the
// old ring to the new one, and Left are the other members of the old ring. The messages
// delivered between it and the next Regular configuration are the remaining messages of
// the old ring.
//
// In a Regular configuration, Joined are the members that did not come from the old
// ring. A node that was on another ring in between appears both in Left and in Joined.
type ConfChange struct {
	Kind    ConfKind
	Ring    messaging.RingID
	Members []messaging.NodeID
	Joined  []messaging.NodeID
	Left    []messaging.NodeID
	// LeftClean is the subset of Left that announced its departure.
	LeftClean []messaging.NodeID
	// Version is the protocol version used on this ring: the highest one that all
	// members support. It is set only for a Regular configuration.
	Version protocol.Version
}

// Notice reports a noteworthy event for logging and statistics. Name is a constant.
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
// The now argument is monotonic time, including time spent suspended, since any fixed
// origin. Step never blocks. The returned slice and its actions are valid until the
// next Step. The slices inside an action (Packet, Body, Members and so on) remain valid
// after that.
