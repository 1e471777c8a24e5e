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

// An Action is a request for I/O that the controller's state machine emits. The controller's I/O code executes the
// requests. Actions of the same kind are executed in order.
type Action interface{ action() }

// A Token links an action to the event that answers it, or an API call to its [Reply].
type Token int

// A Machine identifies an executor. Zero is this node's executor. Any other value
// identifies a connection to a remote node; see [Attach].
type Machine int

// A Level is the severity of a log message.
type Level int

// The log levels.
const (
	Debug Level = iota
	Info
	Warn
	Error
)

type (
	// JoinGroup joins the controllers' process group.
	JoinGroup struct{}
	// LeaveGroup leaves the process group cleanly and ends the controller. The controller exits with Err, if it is set.
	LeaveGroup struct {
		Why    string
		Err    error
		Disarm bool // disarm the watchdog before leaving
		// KeepSBD is set if the other nodes might still expect this node to read SBD poison pills. The watchdog
		// then stays armed, and the machine is reset if the SBD watcher stops running.
		KeepSBD bool
		// Detached is set if resources may stay active on this node.
		Detached bool
	}
	// Send multicasts a message.
	Send struct{ Msg *wire.Message }
	// Write changes the CIB. The result arrives as a [WriteDone] event. Writes and
	// attribute updates are executed one at a time, and in order except as described for On.
	Write struct {
		Token Token
		Req   cib.Request
		// History holds the ID of a resource if the request only adds operation records of that resource to the
		// status section. Such writes may be batched. History is empty for any other request, and for records that
		// must not be overtaken.
		History string
		// On is the remote node for which the write is made, or 0. The operation records of a remote node may
		// overtake those of other machines; see [Batch].
		On Machine
		// Pending is set if the write holds only records of pending operations. A later result may
		// overwrite such records.
		Pending bool
	}
	// Attr changes a node attribute. The result arrives as a [WriteDone] event.
	Attr struct {
		Token Token
		Up    cib.AttrUpdate
	}
	// Compute runs the scheduler. The result arrives as a [Computed] event.
	Compute struct {
		Token Token
		Req   pengine.Request
	}
	// StopCompute cancels the last [Compute] action. The controller still waits for that
	// action's result, so that only one scheduler run is in progress at a time.
	StopCompute struct{}
	// Begin starts a transition. Its steps arrive as [TransitionStep] events.
	Begin struct {
		Graph *graph.Graph
		Opts  transition.Options
	}
	// Confirm reports an action's result to the transition engine.
	Confirm struct{ Confirm transition.Confirm }
	// Abort ends the transition early.
	Abort struct{ Abort transition.Abort }
	// Attach connects this node to a remote node. The controller's I/O code maintains a session with the remote
	// node until a [Detach] action or a [RemoteLost] event. An [LRMSnapshot] arrives each time a session is
	// established.
	Attach struct {
		On     Machine
		Node   string
		Params map[string]string // the parameters of the connection resource
	}
	// Detach closes a connection that [Attach] has opened. Outstanding requests to the remote node are not answered.
	Detach struct{ On Machine }
	// Execute runs an operation. An [Accepted] event acknowledges it, and the results
	// arrive as [LRMResult] events.
	Execute struct {
		On    Machine
		Token Token
		Op    lrmd.Op
	}
	// CancelOp cancels a recurring operation. The result arrives as a [Cancelled] event.
	CancelOp struct {
		On               Machine
		Token            Token
		Resource, Action string
		Interval         time.Duration
	}
	// ForgetRsc deletes a resource's history from the executor. The result arrives as a
	// [Cancelled] event.
	ForgetRsc struct {
		On       Machine
		Token    Token
		Resource string
		Disown   bool // the executor also stops counting the resource as active
	}

	// SetUnits tells an executor which systemd units are configured as resources. It has no answer.
	SetUnits struct {
		On    Machine
		Types []string
	}
	// Metadata fetches an agent's metadata. The result arrives as a [GotMetadata] event.
	Metadata struct {
		On    Machine
		Agent lrmd.Agent
	}
	// RunFence runs a fence device on this node. The result arrives as a [FenceRan] event.
	RunFence struct {
		Run    FenceRun
		Device fencing.Device
	}
	// QueryFenceTarget asks a fence device whether the device can fence a target. It is used while the fencing of
	// that target waits for a delay to expire. A negative answer arrives as a [FenceTargetRejected] event. Any
	// other outcome produces no event.
	QueryFenceTarget RunFence
	// DescribeFence fetches a fence agent's metadata. The result arrives as a
	// [FenceDescribed] event.
	DescribeFence struct{ Agent string }
	// CheckFence asks a device for the state of a target. The result arrives as a
	// [FenceChecked] event.
	CheckFence struct {
		Device fencing.Device
		Target string
	}
	// CheckAccess asks a fence device that supports unfencing whether this node's storage or network access has
	// been revoked. Target is this node's name. The result arrives as an [AccessChecked] event.
	CheckAccess struct {
		Token  Token
		Device fencing.Device
		Target string
	}
	// Feed feeds the watchdog, which resets the machine unless it is fed again within
	// Timeout. A Timeout of 0 disarms the watchdog. The result arrives as a [Fed] event.
	Feed struct {
		Timeout time.Duration
		// If IfQuorate is set, the watchdog is fed only after the messaging daemon has confirmed that the node has
		// quorum. An explicit query is needed because a hung messaging daemon would never report a loss of quorum.
		IfQuorate bool
		// DecidedAt is when the controller's state machine decided to feed the watchdog. The code that executes the
		// action must drop the action if too much time has passed since DecidedAt.
		DecidedAt time.Duration
		// Lease is the period in which this node may feed its watchdog. The controller's I/O code stores the lease
		// until the next reboot, so that a restarted controller process can use the rest of the lease.
		Lease Lease
	}
	// StartStateDone reports that the node's start state has been applied, and must not be applied again if the
	// controller restarts.
	StartStateDone struct{}
	// Alert runs an alert agent in the background.
	Alert struct{ Call alerts.Call }
	// SetTimer requests a [TimerFired] event at a time on the monotonic clock. It replaces any earlier timer with
	// the same name.
	SetTimer struct {
		Name string
		At   time.Duration
	}
	// StopTimer cancels a timer.
	StopTimer struct{ Name string }
	// Reply answers an API call.
	Reply struct {
		Token Token
		Err   error
		Value any // the result, if the call has one
	}
	// Log writes a log message.
	Log struct {
		Level Level
		Msg   string
		Attrs []any
	}
	// StateChanged reports a transition of the controller's state machine.
	StateChanged struct {
		From, To fsa.State
		Input    fsa.Input
		Cause    string
	}
	// RunEnded reports the end of a transition, for the metrics.
	RunEnded struct {
		Done transition.Done
		Took time.Duration
	}
	// Note increments a metrics counter.
	Note struct{ What, Label string }
	// Draining reports what this node is waiting for before it can complete a requested shutdown. The action is
	// emitted once a second.
	Draining struct{ WaitsFor string }
	// Panic resets the machine at once, without stopping anything.
	Panic struct{ Why error }
	// Exit ends the controller without leaving the process group, so that the other nodes do not see a clean exit.
	Exit struct{ Err error }
)

func (JoinGroup) action()   {}
func (LeaveGroup) action()  {}
func (Send) action()        {}
func (Write) action()       {}
func (Attr) action()        {}
func (StopCompute) action() {}
func (Compute) action()     {}
func (Begin) action()       {}
func (Confirm) action()     {}
func (Abort) action()       {}
func (Execute) action()     {}
func (CancelOp) action()    {}
func (ForgetRsc) action()   {}

func (SetUnits) action()       {}
func (Metadata) action()       {}
func (RunFence) action()       {}
func (StartStateDone) action() {}
func (Alert) action()          {}
func (SetTimer) action()       {}
func (StopTimer) action()      {}
func (Reply) action()          {}
func (Log) action()            {}
func (StateChanged) action()   {}
func (RunEnded) action()       {}
func (Note) action()           {}
func (Draining) action()       {}
func (Panic) action()          {}
func (Exit) action()           {}
func (Attach) action()         {}
func (Detach) action()         {}
func (CheckFence) action()     {}
func (CheckAccess) action()    {}
func (Feed) action()           {}

func (DescribeFence) action() {}

func (QueryFenceTarget) action() {}

// A FenceRun is one action of a fence device.
type FenceRun struct {
	ID, Op                 string // the IDs of this run and of its fencing operation
	Device, Target, Action string
	Timeout, Delay         time.Duration
}
