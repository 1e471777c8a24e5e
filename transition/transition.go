// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transition

import (
	"context"
	"time"

	"github.com/quorate/quorate/transition/graph"
)

// An Engine executes transition graphs, one at a time.
type Engine interface {
	// Begin starts executing a graph. If an earlier graph is still being executed, that
	// execution is aborted first.
	Begin(ctx context.Context, g *graph.Graph, opts Options) (Run, error)
	Close() error
}

// Options holds the settings for executing one graph.
type Options struct {
	BatchLimit int // number of actions in flight at which resource actions wait; 0 means no limit
	// NodeLimit is the maximum number of actions in flight on one node. Zero means no limit. The first runs of
	// recurring operations wait for this limit, but make no other kind of action wait.
	NodeLimit int
	// NodeLimits overrides NodeLimit for individual nodes, by node name.
	NodeLimits     map[string]int
	MigrationLimit int // maximum number of migrations per node; -1 means no limit
	// Running lists the actions that the previous transition started and that are still in progress. Each of them is
	// also an action of this graph.
	Running []Running
}

// A Running describes an action that an earlier transition started and that is still in progress. The engine does
// not start the action again, and the caller confirms the action's result as usual.
type Running struct {
	ActionID int
	// The For field says how long the action has already been running. The engine deducts that time
	// from the action's timeout.
	For time.Duration
}

// A Run is the execution of one graph.
type Run interface {
	// Next blocks until the next step is available. It returns a [Fire] for each action to
	// execute, and a [Timeout] for each action whose result did not arrive in time. The
	// last step is a [Done].
	Next(ctx context.Context) (Step, error)
	// Confirm reports the result of an action.
	Confirm(ctx context.Context, c Confirm) error
	// Abort ends the transition early. After an abort, a synapse can fire only if its priority is at least the priority
	// of the abort. Next returns a [Done] once the running actions have finished. If Abort is called several times, the
	// call with the highest priority takes effect.
	Abort(ctx context.Context, a Abort) error
}

// A Step is an event that [Run.Next] returns: *Fire, *Timeout or *Done.
type Step interface{ step() }

// A Fire is a step that asks the caller to execute an action.
type Fire struct{ Action *graph.Action }

// A Timeout is a [Step]. It means that the result of an action did not arrive in time.
type Timeout struct{ Action *graph.Action }

// A Done is the last step of a transition. It describes the outcome.
type Done struct {
	Complete bool // every action was executed
	Aborted  bool
	// Status is the outcome in the words of Pacemaker's log: "Complete", "Stopped" (actions were
	// skipped after an abort) or "Terminated" (some actions could not run).
	Status string
	// The Follow field says what the caller should do next. The Why field holds the reason
	// for the abort, if there was one.
	Follow Completion
	Why    string
	// These fields count the synapses in each state. Fired includes the synapses that have completed.
	Completed, Pending, Fired, Skipped, Incomplete int
}

func (*Fire) step()    {}
func (*Timeout) step() {}
func (*Done) step()    {}

// A Confirm holds the result of one action.
type Confirm struct {
	ActionID int
	Failed   bool
	// CanFail is set if the transition can continue despite a failure of the action (on-fail=ignore or can_fail).
	CanFail bool
	// If Quiet is set, a failure blocks the dependent actions but does not abort the transition. The caller sets Quiet
	// if a fencing has failed and will be retried after a delay.
	Quiet bool
}

// A Completion is what the caller should do after a transition. Higher values take
// precedence.
type Completion int

// These constants are the values of [Completion]. They correspond to Pacemaker's pcmk__graph_next.
const (
	FollowDone Completion = iota
	FollowWait
	FollowRestart
	FollowShutdown
)

// An Abort is a request to end a transition early.
type Abort struct {
	Priority int // only synapses with at least this priority may still fire
	Follow   Completion
	Why      string
}
