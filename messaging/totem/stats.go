// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"fmt"
	"time"
)

// State is one of the four states of the protocol.
type State uint8

// The states, with corosync's numbers.
const (
	Operational State = 1
	Gather      State = 2
	Commit      State = 3
	Recovery    State = 4
)

// String returns the name of a state.
func (s State) String() string {
	switch s {
	case Operational:
		return "operational"
	case Gather:
		return "gather"
	case Commit:
		return "commit"
	case Recovery:
		return "recovery"
	}
	return fmt.Sprintf("state_%d", uint8(s))
}

// Stats holds the counters and gauges of the Totem state machine. The counters accumulate
// from its start.
type Stats struct {
	TokensReceived   uint64 // accepted
	TokensDuplicate  uint64 // dropped as duplicates
	TokensForeign    uint64 // dropped because of the wrong ring or state
	TokenRetransmits uint64
	TokenLost        uint64
	McastSent        uint64 // packets
	McastReceived    uint64 // packets, excluding duplicates
	McastDuplicate   uint64
	McastRetransmits uint64 // packets retransmitted for other members
	MessagesSent     uint64 // application messages accepted
	Delivered        uint64 // application messages
	JoinsSent        uint64
	JoinsReceived    uint64
	GatherEntered    uint64
	CommitEntered    uint64
	RecoveryEntered  uint64
	RingsInstalled   uint64
	HoldCancels      uint64 // sent
	FailedToReceive  uint64
	ConsensusLost    uint64 // consensus timeouts
	Pauses           uint64 // times that this process was paused
	Malformed        uint64 // packets that could not be decoded
	Foreign          uint64 // packets dropped because of their ring, state or sender

	QueuedMessages int // waiting to be sent
	QueuedBytes    int
	Unreleased     int // packets retained for retransmission
	Held           bool
	RotationNanos  int64 // smoothed rotation time while messages are being sent

	lastToken time.Duration // time of the last accepted token, 0 while idle
}

// Stats returns a snapshot of the counters and gauges.
func (c *Core) Stats() Stats {
	s := c.stats
	s.QueuedMessages = c.queue.Len() + c.quick.Len() + c.syncQueue.Len()
	s.QueuedBytes = c.queue.Bytes() + c.quick.Bytes() + c.syncQueue.Bytes()
	s.Unreleased = int(c.cur.high - min(c.cur.released, c.cur.high))
	s.Held = c.held
	return s
}
