// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import "time"

// An Event is one input of the state machine: *Ring, *Stalled, *Checked, *Read, *Wrote or *Ticked.
type Event interface{ event() }

// A Ring event reports a new membership.
type Ring struct {
	Rep     uint32
	Seq     uint64
	Members []uint32
	// The field Checking is true if the heuristics for this ring have not finished yet. Until a [Checked] event
	// delivers their result, the node does not try to become the quorum disk's leader. A node that is already the
	// leader waits for the result before it gives the disk's vote to this ring.
	Checking bool
}

// A Stalled event reports that the node is in no ring and cannot form one. The node stops writing
// to the disk until the next [Ring] event, so that another node can become the leader.
type Stalled struct{}

// A Checked event carries the latest result of the heuristics.
type Checked struct{ Pass bool }

// A Read event carries the result of reading all blocks. Err is set if the read failed.
type Read struct {
	Start  time.Duration
	Blocks []byte
	Err    error
}

// A Wrote event reports that a [Write] action has completed or failed.
type Wrote struct {
	Write *Write
	Start time.Duration
	Err   error
}

// A Ticked event reports that the time returned by [Core.Deadline] has been reached.
type Ticked struct{}

func (*Ring) event()    {}
func (*Stalled) event() {}
func (*Checked) event() {}
func (*Read) event()    {}
func (*Wrote) event()   {}
func (*Ticked) event()  {}

// An Action is one output of the state machine: *Write, *Vote or *Notice. The caller must
// perform writes in order, and report the result of each write before the next read.
type Action interface{ action() }

// A Write action writes one block to the disk.
type Write struct {
	Block int
	Data  []byte
	claim bool
	lead  bool
}

// A Vote action reports whether this node has the disk's vote in the given ring.
type Vote struct {
	Rep  uint32
	Seq  uint64
	Cast bool
}

// A Notice action asks the caller to log a message.
type Notice struct {
	Warn bool
	Text string
	Args []any
}

func (*Write) action()  {}
func (*Vote) action()   {}
func (*Notice) action() {}
