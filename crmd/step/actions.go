// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// An Action is something that the shell is to do. Actions of one kind are done
// in the order given.
type Action interface{ action() }

// A Token connects an action with the event that answers it, and a call with its
// [Reply].
type Token int

// A Machine names an executor: zero is that of this node, any other value one attachment
// to a remote node.
type Machine int

// Level is the weight of a log line.
type Level int

// The levels.
const (
	Debug Level = iota
	Info
	Warn
	Error
)

type (
	// JoinGroup asks for membership in the controllers' group.
	JoinGroup struct{}
	// LeaveGroup ends it, and the controller with it: for good where there is an error.
	LeaveGroup struct {
		Why    string
		Err    error
		Disarm bool // the watchdog
	}
	// Send multicasts a message.
	Send struct{ Msg *wire.Message }
	// Write changes the CIB; WriteDone answers it. Writes and Attrs are done one
	// after the other.
	Write struct {
		Token Token
		Req   cib.Request
		// History names the resource where the request is a <status> to modify with records
		// of that one alone. Such writes may be done as one.
		History string
		// Pending: the records say that an operation has begun, which nobody has to see.
		Pending bool
	}
	// Attr changes a node attribute; WriteDone answers it.
	Attr struct {
		Token Token
		Up    cib.AttrUpdate
	}
	// Compute asks the policy engine; Computed answers it.
	Compute struct {
		Token Token
		Req   pengine.Request
	}
	// StopCompute tells that nobody wants the answer to the last Compute any more; it
	// is awaited all the same, so that one computation is under way at a time.
	StopCompute struct{}
	// Begin starts a transition; its steps come as [TransitionStep].
	Begin struct {
		Graph *graph.Graph
		Opts  transition.Options
	}
	// Confirm reports an action's result to the transition engine.
	Confirm struct{ Confirm transition.Confirm }
	// Abort ends the transition early.
	Abort struct{ Abort transition.Abort }
	// Attach keeps a session with a remote node that this one holds, until Detach or
	// [RemoteLost]. Each time that it is reached, an [LRMSnapshot] comes.
	Attach struct {
		On     Machine
		Node   string
		Params map[string]string // of the connection resource
	}
	// Detach ends that. What was asked of the machine is not answered any more.
	Detach struct{ On Machine }
	// Execute runs an operation; Accepted answers it, results come
	// as [LRMResult].
	Execute struct {
		On    Machine
		Token Token
		Op    lrmd.Op
	}
	// CancelOp ends a recurring operation; Cancelled answers it.
	CancelOp struct {
		On               Machine
		Token            Token
		Resource, Action string
		Interval         time.Duration
	}
	// ForgetRsc has the executor forget a resource; Cancelled answers it.
	ForgetRsc struct {
		On       Machine
		Token    Token
		Resource string
	}
	// Metadata asks for an agent's metadata; GotMetadata answers it.
	Metadata struct {
		On    Machine
		Agent lrmd.Agent
	}
	// RunFence runs a fence device on this node; FenceRan answers it.
	RunFence struct {
		Run    wire.FenceRun
		Device fencing.Device
	}
	// DescribeFence asks what a fence agent can do; FenceDescribed answers it.
	DescribeFence struct{ Agent string }
	// CheckFence asks a device for the state of a target; FenceChecked answers it.
	CheckFence struct {
		Device fencing.Device
		Target string
	}
	// Feed has the machine reset unless it is fed again within Timeout; 0 ends that. Fed
	// answers it.
	Feed struct {
		Timeout time.Duration
		// IfQuorate: only where the messaging daemon says so right now. One that hangs
		// reports no loss of quorum.
		IfQuorate bool
	}
	// Alert runs an alert agent; nobody waits for it.
	Alert struct{ Call alerts.Call }
	// SetTimer asks for TimerFired at a time of the monotonic clock; a new one of
	// the same name replaces the old.
	SetTimer struct {
		Name string
		At   time.Duration
	}
	// StopTimer withdraws a timer.
	StopTimer struct{ Name string }
	// Reply answers a call of the API.
	Reply struct {
		Token Token
		Err   error
		Value any // of calls that ask for something
	}
	// Log is a line for the log.
	Log struct {
		Level Level
		Msg   string
		Attrs []any
	}
	// StateChanged tells of a step of the state machine.
	StateChanged struct {
		From, To fsa.State
		Input    fsa.Input
		Cause    string
	}
	// RunEnded tells how a transition ended, for metrics.
	RunEnded struct {
		Done transition.Done
		Took time.Duration
	}
	// Note counts something, for metrics.
	Note struct{ What, Label string }
	// Draining says each second what keeps a node from stopping that was told to.
	Draining struct{ WaitsFor string }
	// Panic resets the machine at once, with all that runs on it.
	Panic struct{ Why error }
	// Exit ends the controller for good.
	Exit struct{ Err error }
)

func (JoinGroup) action()    {}
func (LeaveGroup) action()   {}
func (Send) action()         {}
func (Write) action()        {}
func (Attr) action()         {}
func (StopCompute) action()  {}
func (Compute) action()      {}
func (Begin) action()        {}
func (Confirm) action()      {}
func (Abort) action()        {}
func (Execute) action()      {}
func (CancelOp) action()     {}
func (ForgetRsc) action()    {}
func (Metadata) action()     {}
func (RunFence) action()     {}
func (Alert) action()        {}
func (SetTimer) action()     {}
func (StopTimer) action()    {}
func (Reply) action()        {}
func (Log) action()          {}
func (StateChanged) action() {}
func (RunEnded) action()     {}
func (Note) action()         {}
func (Draining) action()     {}
func (Panic) action()        {}
func (Exit) action()         {}
func (Attach) action()       {}
func (Detach) action()       {}
func (CheckFence) action()   {}
func (Feed) action()         {}

func (DescribeFence) action() {}
