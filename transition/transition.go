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
	// Begin starts executing a graph. If a run is still in progress, it is aborted first.
	Begin(ctx context.Context, g *graph.Graph, opts Options) (Run, error)
	Close() error
}

// Options set the limits of a run.
type Options struct {
	BatchLimit int // maximum number of actions in flight; 0 means no limit
	// NodeLimit is the maximum number of actions in flight on one node. Zero means no limit.
	NodeLimit int
	// NodeLimits overrides NodeLimit for individual nodes, by node name.
	NodeLimits     map[string]int
	MigrationLimit int // maximum number of migrations per node; -1 means no limit
	// Running lists the actions of the graph that are already in progress because the previous run
	// fired them.
	Running []Running
}

// Running is an action that was fired before the run began. It is not fired again, and the caller
// confirms its result as usual.
type Running struct {
	ActionID int
	// For is how long the action has been running. It is deducted from the action's timeout.
	For time.Duration
}

// A Run is the execution of one graph.
type Run interface {
	// Next blocks until the next step is available. It returns *Fire for an action to execute,
	// *Timeout for an action whose result did not arrive in time, and finally *Done.
	Next(ctx context.Context) (Step, error)
	// Confirm reports the result of an action.
	Confirm(ctx context.Context, c Confirm) error
	// Abort ends the run early. No new actions start, and Done follows once the running actions
	// have finished. If there are several aborts, the one with the highest priority wins.
	Abort(ctx context.Context, a Abort) error
}

// A Step is an event that [Run.Next] returns: *Fire, *Timeout or *Done.
type Step interface{ step() }

// Fire asks the caller to execute an action.
type Fire struct{ Action *graph.Action }

// Timeout reports that the result of an action did not arrive in time.
type Timeout struct{ Action *graph.Action }

// Done is the last step of a run.
type Done struct {
	Complete bool // every action was executed
	Aborted  bool
	// Status is the outcome in the words of Pacemaker's log: "Complete", "Stopped" (actions were
	// skipped after an abort) or "Terminated" (some actions could not run).
	Status string
	// Follow is what the caller should do next, and Why is the reason for the abort, if any.
	Follow Completion
	Why    string
	// The number of actions in each state.
	Completed, Pending, Fired, Skipped, Incomplete int
}

func (*Fire) step()    {}
func (*Timeout) step() {}
func (*Done) step()    {}

// Confirm is the result of one action.
type Confirm struct {
	ActionID int
	Failed   bool
	// CanFail marks a failure that the graph tolerates (on-fail=ignore or can_fail).
	CanFail bool
	// Quiet marks a failure that blocks the dependent actions but does not abort the run. It is
	// used for fencing that will be retried after a delay.
	Quiet bool
}

// Completion is what the caller should do after a run. Higher values take precedence.
type Completion int

// The completion actions. They correspond to Pacemaker's pcmk__graph_next.
const (
	FollowDone Completion = iota
	FollowWait
	FollowRestart
	FollowShutdown
)

// An Abort ends a run early.
type Abort struct {
	Priority int // only synapses with at least this priority may still fire
	Follow   Completion
	Why      string
}
