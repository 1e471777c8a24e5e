// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// LeaseFactor is the number of heartbeat intervals for which the vote stays valid,
// measured from when the last answered request was sent.
const LeaseFactor = 1.25

// Limits and defaults.
const (
	MinHeartbeat = time.Second
	MaxHeartbeat = 2 * time.Minute
	// Reconnect is the delay between attempts to connect to the server.
	Reconnect = time.Second
	// maxEchoes limits the number of unanswered heartbeats.
	maxEchoes = 8
)

// Mode selects when heuristics run.
type Mode uint8

// The modes, named as in corosync. Sync runs the heuristics on every membership change
// and connection. On also runs them periodically.
const (
	Off  Mode = 0
	Sync Mode = 1
	On   Mode = 2
)

// String returns the name that the status tools print.
func (m Mode) String() string { return [...]string{"Disabled", "Sync", "Enabled"}[m] }

// Config configures a node's use of the arbitration server.
type Config struct {
	Node       uint32
	Cluster    string
	Algorithm  qnet.Algorithm
	TieBreaker qnet.TieBreaker
	KeepActive bool
	TLS        qnet.TLS
	Nodes      []uint32 // all configured nodes
	Version    qnet.Opt[uint64]
	// Connect is the timeout from starting a connection until the server has accepted
	// the node.
	Connect   time.Duration
	Heartbeat time.Duration
	// Checks selects when heuristics run. Interval is their period in mode On.
	Checks   Mode
	Interval time.Duration
}

// An Event is one input: *Ring, *Quorum, *Connected, *Secured, *Received,
// *Disconnected, *Checked, *Ticked.
type Event interface{ event() }

// Ring is a new membership.
type Ring struct {
	ID      qnet.RingID
	Members []uint32
}

// Quorum reports the node's quorum state.
type Quorum struct {
	Quorate    bool
	WaitForAll bool
	Members    []uint32
}

// Connected reports that the connection is established.
type Connected struct{}

// Secured reports that the TLS handshake has completed.
type Secured struct{}

// Received is a message from the server.
type Received struct {
	Message   *qnet.Message
	Malformed bool
}

// Disconnected reports that the connection ended or could not be established.
type Disconnected struct{ Reason string }

// Checked is the result of a run of the heuristics.
type Checked struct {
	Run  uint64
	Pass bool
}

// Ticked reports that [Core.Deadline] has been reached.
type Ticked struct{}

func (*Ring) event()         {}
func (*Quorum) event()       {}
func (*Connected) event()    {}
func (*Secured) event()      {}
func (*Received) event()     {}
func (*Disconnected) event() {}
func (*Checked) event()      {}
func (*Ticked) event()       {}

// An Action is one output: *Vote, *Dial, *StartTLS, *Send, *HangUp, *Check or *Notice.
// Actions must be executed in order. In particular, a Vote must take effect before a
// following Send, because the server relies on that.
type Action interface{ action() }

// Vote reports whether the node has the vote for a ring.
type Vote struct {
	Ring qnet.RingID
	Cast bool
}

// Dial opens a connection to the server.
type Dial struct{}

// StartTLS starts the TLS handshake after all earlier messages have been sent.
type StartTLS struct{}

// Send sends a message.
type Send struct{ Message *qnet.Message }

// HangUp closes the connection. The shell does not report Disconnected for it.
type HangUp struct{ Reason string }

// Check runs the heuristics. Sync indicates that a membership change is waiting for the
// result.
type Check struct {
	Run  uint64
	Sync bool
}

// Notice is a log message.
type Notice struct {
	Warn bool
	Text string
	Args []any
}

func (*Vote) action()     {}
func (*Dial) action()     {}
func (*StartTLS) action() {}
func (*Send) action()     {}
func (*HangUp) action()   {}
func (*Check) action()    {}
func (*Notice) action()   {}
