// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"errors"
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

// Time is the time of an event on both the monotonic clock and the wall clock.
type Time struct {
	Mono time.Duration
	Wall time.Time
}

// An Event is an input to the controller's core.
type Event interface{ event() }

// Events from the ring and the controllers' process group.
type (
	// GroupJoined reports this controller's member ID in the group. [ConfigChange] events follow it.
	GroupJoined struct{ Self messaging.MemberID }
	// GroupLost reports that the connection to the process group has ended. The controller then joins the group
	// again.
	GroupLost struct{}
	// ConfigChange reports the members of the group.
	ConfigChange struct{ Change *messaging.ConfigChange }
	// Quorum reports the ring's membership and votes.
	Quorum struct{ View messaging.QuorumView }
	// Message is a message that a member has sent to the group.
	Message struct {
		From messaging.MemberID
		Msg  *wire.Message
		// Transitional has the meaning of [messaging.Message.Transitional].
		Transitional bool
	}
)

// Events from the CIB.
type (
	// CIBSnapshot delivers a whole document, at startup or when the CIB was replaced. The core takes ownership of
	// the document.
	CIBSnapshot struct {
		Root    *etree.Element
		Version cib.Version
	}
	// CIBChanged reports one change of the CIB, with the resulting document, its version and the patchset.
	CIBChanged struct {
		Root    *etree.Element
		Version cib.Version
		Patch   *etree.Element
	}
	// CIBLost reports that the CIB watch has failed. The core keeps the last document but does not run the
	// scheduler until the next [CIBSnapshot].
	CIBLost struct{}
	// WriteDone is the result of a [Write] or [Attr] action.
	WriteDone struct {
		Token   Token
		Version cib.Version
		Err     error
	}
)

// Events from the scheduler and the transition engine.
type (
	// Computed is the result of a [Compute] action.
	Computed struct {
		Token Token
		Graph *graph.Graph
		Reply pengine.Reply
		Err   error
	}
	// TransitionStep is a progress report from the transition engine about the current
	// transition.
	TransitionStep struct{ Step transition.Step }
	// TransitionLost reports that the transition engine has disconnected or has refused the transition.
	TransitionLost struct{ Err error }
)

// Events from the executor and from agents.
type (
	// LRMSnapshot delivers an executor's state. The event occurs at startup and each time the controller
	// resubscribes to the executor's results.
	LRMSnapshot struct {
		On       Machine
		Snapshot lrmd.Snapshot
	}
	// LRMLost reports that the local executor does not answer. An [LRMSnapshot] follows when it is back.
	LRMLost struct{}
	// LRMResult delivers the result of an operation.
	LRMResult struct {
		On     Machine
		Result lrmd.Result
	}
	// Accepted is the executor's acknowledgment of an [Execute] action.
	Accepted struct {
		Token  Token
		CallID int
		Err    error
	}
	// Cancelled is the result of a [CancelOp] or [ForgetRsc] action.
	Cancelled struct {
		Token Token
		Known bool
		Err   error
	}
	// GotMetadata is the result of a [Metadata] action. It holds the metadata as XML text.
	GotMetadata struct {
		On    Machine
		Agent lrmd.Agent
		Text  string
		Err   error
	}
	// FenceDescribed is the result of a [DescribeFence] action.
	FenceDescribed struct {
		Agent string
		Info  fence.Info
		Err   error
	}
	// FenceChecked is the result of a [CheckFence] action.
	FenceChecked struct{ Err error }
	// AccessChecked is the result of a [CheckAccess] action. If Err is set and IsCutOff is false, the device did
	// not answer.
	AccessChecked struct {
		Token    Token
		Device   string
		IsCutOff bool
		Err      error
	}
	// Fed reports whether a [Feed] action reached the watchdog. It is not sent if feeding
	// was deliberately skipped.
	Fed struct {
		Timeout time.Duration
		Name    string // the name of the watchdog device
		Err     error
		// Unanswered is set if Err means that the executor did not answer. The executor might have run the request
		// anyway.
		Unanswered bool
	}
	// FenceTargetRejected is the negative answer to a [QueryFenceTarget] action.
	FenceTargetRejected FenceRan
	// FenceRan is the result of a [RunFence] action.
	FenceRan struct {
		ID, Op string
		Err    error
	}
)

// Events from attached remote nodes.
type (
	// RemoteSilent reports that the session with a remote node has ended and that the controller is trying to
	// reconnect.
	RemoteSilent struct {
		On  Machine
		For time.Duration // how long the remote node has been silent
	}
	// RemoteLost reports that the controller has given up reconnecting to a remote node.
	RemoteLost struct {
		On    Machine
		Err   error
		Taken bool // another cluster node has taken over the connection
	}
	// RemoteLeaves reports that the remote node wants to shut down. It is sent repeatedly.
	RemoteLeaves struct{ On Machine }
)

// TimerFired reports that a timer has expired.
type TimerFired struct{ Name string }

// A Call is an event for an API call. The core answers it with a [Reply] that carries the caller's token.
type Call interface {
	Event
	Caller() Token
}

// The API calls.
type (
	// Fence asks for a node to be fenced.
	Fence struct {
		Token          Token
		Node, Action   string
		Tag            string
		Timeout, Delay time.Duration
	}
	// ConfirmFenced is an administrator's confirmation that a node is down.
	ConfirmFenced struct {
		Token Token
		Node  string
	}
	// ClearFencing deletes a node's finished fencing operations from the history on all nodes.
	ClearFencing struct {
		Token Token
		Node  string
	}
	// Cleanup deletes resource failures or operation history on one node or on all nodes.
	Cleanup struct {
		Token Token
		Req   crmd.CleanupRequest
	}
	// Fail injects a failure of a resource.
	Fail struct {
		Token          Token
		Resource, Node string
	}
	// RemoveNode makes all controllers forget a node that has left the cluster permanently.
	RemoveNode struct {
		Token Token
		Node  string
	}
	// NodeStatus asks another node's controller for its status.
	NodeStatus struct {
		Token Token
		Node  string
	}
	// Shutdown stops this node's resources and leaves the cluster. The reply is sent once the node has left.
	Shutdown struct{ Token Token }
	// Abandon discards a call whose caller has stopped waiting.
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

func (FenceTargetRejected) event() {}
func (AccessChecked) event()       {}
func (FenceChecked) event()        {}
func (Fed) event()                 {}
func (Abandon) event()             {}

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

// ErrNotSent is the error of an [Accepted] event if no executor can have received the operation.
var ErrNotSent = errors.New("the operation was not sent to the executor")
