// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// LeaseFactor is the number of heartbeat intervals for which the arbitration server's vote stays valid. The vote is
// renewed whenever the server answers a request. The new validity period counts from when the node sent the request,
// not from when the answer arrived.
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

// The modes for running heuristics, named as in corosync. With Sync, heuristics run on every
// membership change and every new connection. With On, they also run periodically.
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
	// The Connect field is the timeout for connecting. It covers the time from opening a connection
	// until the server has accepted the node.
	Connect   time.Duration
	Heartbeat time.Duration
	// The Checks field selects when heuristics run. If it is [On], the heuristics are repeated periodically, and the
	// Interval field sets the period.
	Checks   Mode
	Interval time.Duration
}

// An Event is one input of the state machine: *Ring, *Stalled, *Quorum, *Connected, *Secured,
// *Received, *Disconnected, *Checked or *Ticked.
type Event interface{ event() }

// A Ring event reports a new membership.
type Ring struct {
	ID      qnet.RingID
	Members []uint32
}

// A Stalled event reports that the node cannot use the arbitration server's vote, for example because the node cannot
// form a ring. The client then disconnects from the server until the next [Ring] event, so that the server can give its
// vote to other nodes.
type Stalled struct{}

// A Quorum event reports the node's quorum state.
type Quorum struct {
	Quorate    bool
	WaitForAll bool // has no effect
	Members    []uint32
}

// A Connected event reports that the connection is established.
type Connected struct{}

// A Secured event reports that the TLS handshake has completed.
type Secured struct{}

// A Received event carries a message from the server.
type Received struct {
	Message   *qnet.Message
	Malformed bool
}

// A Disconnected event reports that the connection ended or could not be established.
type Disconnected struct{ Reason string }

// A Checked event carries the result of a run of the heuristics.
type Checked struct {
	Run  uint64
	Pass bool
}

// A Ticked event reports that the time returned by [Core.Deadline] has been reached.
type Ticked struct{}

func (*Ring) event()         {}
func (*Stalled) event()      {}
func (*Quorum) event()       {}
func (*Connected) event()    {}
func (*Secured) event()      {}
func (*Received) event()     {}
func (*Disconnected) event() {}
func (*Checked) event()      {}
func (*Ticked) event()       {}

// An Action is one output of the state machine: *Vote, *Dial, *StartTLS, *Send, *HangUp, *Check or
// *Notice. Actions must be executed in order. In particular, a Vote action must take effect before
// any later Send action, because the server takes the node's reply as proof that the node has
// applied the vote.
type Action interface{ action() }

// A Vote action reports whether this node has the server's vote in the given ring.
type Vote struct {
	Ring qnet.RingID
	Cast bool
}

// Dial opens a connection to the server.
type Dial struct{}

// StartTLS starts the TLS handshake after all earlier messages have been sent.
type StartTLS struct{}

// A Send action sends a message to the server.
type Send struct{ Message *qnet.Message }

// A HangUp action closes the connection. The caller must not send a [Disconnected] event
// for that connection.
type HangUp struct{ Reason string }

// A Check action asks the caller to run the heuristics. The Sync field is set if a membership change is waiting for the
// result.
type Check struct {
	Run  uint64
	Sync bool
}

// A Notice action asks the caller to log a message.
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
