// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// Time is when an event happened: on the monotonic clock and on the calendar.
type Time struct {
	Mono time.Duration
	Wall time.Time
}

// An Event is something that happened.
type Event interface{ event() }

// Events of the ring and the controllers' group.
type (
	// GroupJoined tells which member this controller is; configuration changes
	// follow.
	GroupJoined struct{ Self messaging.MemberID }
	// GroupLost is the end of the connection to the group, which is joined again.
	GroupLost struct{}
	// ConfigChange tells who is in the group.
	ConfigChange struct{ Change *messaging.ConfigChange }
	// Quorum is the ring's view of membership and votes.
	Quorum struct{ View messaging.QuorumView }
	// Message is a message of the group.
	Message struct {
		From messaging.MemberID
		Msg  *wire.Message
	}
)

// Events of the CIB.
type (
	// CIBSnapshot is a whole document: the first one, or one that replaced what was
	// known. It belongs to the core from here on.
	CIBSnapshot struct {
		Root    *etree.Element
		Version cib.Version
	}
	// CIBChanged is one change: the document after it, its version and its
	// patchset.
	CIBChanged struct {
		Root    *etree.Element
		Version cib.Version
		Patch   *etree.Element
	}
	// CIBLost tells that the CIB cannot be watched. The last document stays, and
	// nothing is computed from it; a snapshot follows.
	CIBLost struct{}
	// WriteDone answers a [Write] or an [Attr].
	WriteDone struct {
		Token   Token
		Version cib.Version
		Err     error
	}
)

// Events of the policy engine and the transition engine.
type (
	// Computed answers a [Compute].
	Computed struct {
		Token Token
		Graph *graph.Graph
		Reply pengine.Reply
		Err   error
	}
	// TransitionStep is a step of the transition begun last.
	TransitionStep struct{ Step transition.Step }
	// TransitionLost tells that the transition engine went away, or refused.
	TransitionLost struct{ Err error }
)

// Events of the executor and of agents.
type (
	// LRMSnapshot is what the executor knows: at the start, and whenever the watch
	// of it began again.
	LRMSnapshot struct {
		On       Machine
		Snapshot lrmd.Snapshot
	}
	// LRMLost tells that the executor does not answer; a snapshot follows when it
	// does again.
	LRMLost struct{}
	// LRMResult is a result of the executor.
	LRMResult struct {
		On     Machine
		Result lrmd.Result
	}
	// Accepted answers an [Execute].
	Accepted struct {
		Token  Token
		CallID int
		Err    error
	}
	// Cancelled answers a [CancelOp] or a [ForgetRsc].
	Cancelled struct {
		Token Token
		Known bool
		Err   error
	}
	// GotMetadata answers a [Metadata] with XML text.
	GotMetadata struct {
		On    Machine
		Agent lrmd.Agent
		Text  string
		Err   error
	}
	// FenceDescribed answers a [DescribeFence].
	FenceDescribed struct {
		Agent string
		Info  fence.Info
		Err   error
	}
	// FenceChecked answers a [CheckFence].
	FenceChecked struct{ Err error }
	// Fed answers a [Feed] that reached the watchdog, or could not.
	Fed struct {
		Timeout time.Duration
		Name    string // of the watchdog
		Err     error
	}
	// FenceRan answers a [RunFence].
	FenceRan struct {
		ID, Op string
		Err    error
	}
)

// Events of attached remote nodes.
type (
	// RemoteSilent says that the session has ended, and another one is being tried.
	RemoteSilent struct {
		On  Machine
		For time.Duration // nothing was heard
	}
	// RemoteLost says that there will be no other session.
	RemoteLost struct {
		On    Machine
		Err   error
		Taken bool // another node holds the machine now
	}
	// RemoteLeaves says, again and again, that the machine wants to shut down.
	RemoteLeaves struct{ On Machine }
)

// TimerFired tells that a timer's time has come.
type TimerFired struct{ Name string }

// A Call is an event that is answered by a [Reply] with its caller's token.
type Call interface {
	Event
	Caller() Token
}

// Calls of the API.
type (
	// Fence asks for a node to be fenced.
	Fence struct {
		Token          Token
		Node, Action   string
		Tag            string
		Timeout, Delay time.Duration
	}
	// ConfirmFenced is an operator's word that a node is down.
	ConfirmFenced struct {
		Token Token
		Node  string
	}
	// ClearFencing forgets finished fencing operations against a node on all nodes.
	ClearFencing struct {
		Token Token
		Node  string
	}
	// Cleanup forgets failures or history on one node or all.
	Cleanup struct {
		Token Token
		Req   crmd.CleanupRequest
	}
	// Fail reports a made-up failure of a resource.
	Fail struct {
		Token          Token
		Resource, Node string
	}
	// RemoveNode has all controllers forget a node that left for good.
	RemoveNode struct {
		Token Token
		Node  string
	}
	// NodeStatus asks another node's controller to describe itself.
	NodeStatus struct {
		Token Token
		Node  string
	}
	// Shutdown drains this node; the answer comes when it has left.
	Shutdown struct{ Token Token }
	// Abandon forgets a call whose caller does not wait any more.
	Abandon struct{ Token Token }
)

func (GroupJoined) event()    {}
func (GroupLost) event()      {}
func (ConfigChange) event()   {}
func (Quorum) event()         {}
func (Message) event()        {}
func (CIBSnapshot) event()    {}
func (CIBChanged) event()     {}
func (CIBLost) event()        {}
func (WriteDone) event()      {}
func (Computed) event()       {}
func (TransitionStep) event() {}
func (TransitionLost) event() {}
func (LRMSnapshot) event()    {}
func (LRMLost) event()        {}
func (LRMResult) event()      {}
func (Accepted) event()       {}
func (Cancelled) event()      {}
func (GotMetadata) event()    {}
func (FenceRan) event()       {}
func (TimerFired) event()     {}
func (ClearFencing) event()   {}
func (Fence) event()          {}
func (ConfirmFenced) event()  {}
func (Cleanup) event()        {}
func (Fail) event()           {}
func (RemoveNode) event()     {}
func (NodeStatus) event()     {}
func (Shutdown) event()       {}
func (RemoteSilent) event()   {}
func (RemoteLost) event()     {}
func (RemoteLeaves) event()   {}
func (FenceDescribed) event() {}
func (FenceChecked) event()   {}
func (Fed) event()            {}
func (Abandon) event()        {}

// Caller implements [Call].
func (c Fence) Caller() Token { return c.Token }

// Caller implements [Call].
func (c ConfirmFenced) Caller() Token { return c.Token }

// Caller implements [Call].
func (c ClearFencing) Caller() Token { return c.Token }

// Caller implements [Call].
func (c Cleanup) Caller() Token { return c.Token }

// Caller implements [Call].
func (c Fail) Caller() Token { return c.Token }

// Caller implements [Call].
func (c RemoveNode) Caller() Token { return c.Token }

// Caller implements [Call].
func (c NodeStatus) Caller() Token { return c.Token }

// Caller implements [Call].
func (c Shutdown) Caller() Token { return c.Token }
