// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

const (
	// remnantPoll is how often an operation checks whether the leftover processes of its resource have
	// exited.
	remnantPoll = 20 * time.Millisecond
	// exitGrace is how long to wait for the leftover processes of a failed operation, in case they are about to exit.
	// Every operation except a stop waits this long.
	exitGrace = time.Second
)

// A remnant represents the leftover processes of a failed or interrupted operation. Those processes could
// still complete the operation, for example by starting the service.
type remnant struct {
	resource, action string
	subreaper        agents.Process // the ancestor that adopts the leftover processes and exits after the last one
}

func (r remnant) isGone() bool { return !exec.IsAlive(r.subreaper) }

// The lingering type tracks the leftover processes of failed operations on this node. It is safe for
// concurrent use.
type lingering struct {
	mu       sync.Mutex
	remnants []remnant // guarded by mu
}

func (l *lingering) add(p agents.Process, resource, action string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.remnants = append(slices.DeleteFunc(l.remnants, remnant.isGone), remnant{resource: resource, action: action, subreaper: p})
}

func (l *lingering) all() []remnant {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.remnants)
}

// The "of" method returns a resource's failed operations that still have running processes.
func (l *lingering) of(resource string) []remnant {
	return slices.DeleteFunc(l.all(), func(r remnant) bool { return r.resource != resource || r.isGone() })
}

// adoptSubreapers starts tracking the processes that are left over from the operations of earlier executors. Each
// such process is a descendant of a subreaper, the parent process under which an agent runs. The method searches
// the process table for subreapers, so it does not need the journal.
func (e *Executor) adoptSubreapers() {
	exec.FindSubreapers(e.nodeMark, e.lingering.add)
	e.endFailedMigrations(e.lingering.all())
}

// endFailedMigrations kills the leftover processes of failed or interrupted migrations. Call it before the migration's
// failure is reported. For other actions, leftover processes are not killed until the cluster stops the resource. A
// migration's leftover processes cannot wait that long, because they could complete the migration after the target node
// has already stopped or probed the resource.
func (e *Executor) endFailedMigrations(remnants []remnant) {
	remnants = slices.DeleteFunc(remnants, func(r remnant) bool { return r.action != "migrate_to" })
	e.killRemnants(remnants)
	e.awaitRemnants(context.Background(), remnants, exitGrace)
}

// subreaperFor returns the settings for an agent's subreaper, which is a parent process that adopts any processes
// that the agent leaves behind. It returns nil if the operation cannot change a resource.
func (e *Executor) subreaperFor(op lrmd.Op) *agents.Subreaper {
	if len(changedBy(op)) == 0 {
		return nil
	}
	s := &agents.Subreaper{Mark: e.nodeMark, Resource: op.Resource, Action: op.Action, Lingers: func(p agents.Process) {
		e.cfg.Log.Warn("a failed operation has left processes running; any that remain after the resource is stopped will be killed",
			"resource", op.Resource, "action", op.Action, "parent_pid", p.PID)
		e.lingering.add(p, op.Resource, op.Action)
	}}
	if outlastsExecutor(op.Action) {
		s.Handover = e.handoverFile(op.Resource)
	}
	return s
}

// runConclusively runs an agent and makes sure that the leftover processes of an earlier
// failed operation cannot invalidate the result.
//
// For a stop, the agent runs first, so that it can shut down a half-started service cleanly.
// If the agent's result means "stopped", the leftover processes are then killed. (Those of a
// migration were already killed when the migration failed.)
//
// For a probe or a demotion, the leftover processes are not killed. If they do not exit by
// themselves, the operation fails, and the cluster then stops the resource.
//
// Once the leftover processes are gone, the agent runs a second time, because they might have
// changed the resource after the first run. Each run gets the whole timeout.
func (e *Executor) runConclusively(ctx context.Context, c classes.Class, req agents.Request) agents.Result {
	began, remnants := e.cfg.Clock.Now(), e.lingering.of(req.Instance)
	first := c.Run(ctx, req)
	e.endFailedMigrations(e.lingering.of(req.Instance))
	remnants = slices.DeleteFunc(remnants, func(r remnant) bool { return !canOverturn(r.action, req, first) })
	if len(remnants) == 0 {
		return first
	}
	wait := exitGrace
	if req.Action == "stop" {
		e.killRemnants(remnants)
		wait = max(req.Timeout-(e.cfg.Clock.Now()-began), exec.UnkillableAfter)
	}
	e.awaitRemnants(ctx, remnants, wait)
	var res agents.Result
	switch remnants = slices.DeleteFunc(remnants, remnant.isGone); {
	case ctx.Err() != nil:
		res = agents.Result{Exit: agents.GenericError, Status: agents.StatusCancelled}
	case len(remnants) > 0:
		res = agents.Failed(agents.GenericError, agents.StatusDone,
			"processes left by a failed %s action are still running as descendants of process %d",
			remnants[0].action, remnants[0].subreaper.PID)
	default:
		res = c.Run(ctx, req)
	}
	res.Started = first.Started
	return resultOfTwoRuns(req, first, res)
}

// resultOfTwoRuns returns the result of an operation whose agent has run twice. That is normally the second result.
func resultOfTwoRuns(req agents.Request, first, second agents.Result) agents.Result {
	if req.Action == "stop" && first.Exit != agents.OK && second.Exit == agents.OK {
		// The second stop's success proves nothing. The failed first stop may have deleted the files that the agent
		// needs to find the service.
		return first
	}
	return second
}

// canOverturn reports whether the leftover processes of a failed action could invalidate the result res. Any
// leftover process could invalidate the result "stopped". The leftover processes of a promotion or a reload could
// also invalidate the result "unpromoted".
func canOverturn(failedAction string, req agents.Request, res agents.Result) bool {
	hasRoles := req.Action == "demote" || req.Params["CRM_meta_promoted_max"] != ""
	mayPromote := failedAction == "promote" || hasRoles && lrmd.Op{Action: failedAction}.IsReload()
	switch res.Exit {
	case agents.OK, agents.Degraded:
		return req.Action == "stop" || mayPromote && (req.Action == "demote" || req.Probe())
	case agents.NotRunning:
		return req.Probe() || req.Action == "stop" || req.Action == "demote"
	case agents.NotInstalled, agents.InvalidParam: // For a probe or a stop, these codes can mean "stopped".
		return req.Probe() || req.Action == "stop"
	default:
		return false
	}
}

func (e *Executor) killRemnants(remnants []remnant) {
	for _, r := range remnants {
		if !r.isGone() {
			e.cfg.Log.Warn("killing leftover processes of a failed operation",
				"resource", r.resource, "action", r.action, "parent_pid", r.subreaper.PID)
			exec.KillDescendants(r.subreaper)
		}
	}
}

// awaitRemnants waits until the leftover processes have exited, the timeout expires or ctx is canceled.
func (e *Executor) awaitRemnants(ctx context.Context, remnants []remnant, timeout time.Duration) {
	e.poll(ctx, timeout, func() bool { return !slices.ContainsFunc(remnants, func(r remnant) bool { return !r.isGone() }) })
}

// poll waits until done returns true, the timeout expires or ctx is canceled.
func (e *Executor) poll(ctx context.Context, timeout time.Duration, done func() bool) {
	deadline := e.cfg.Clock.Now() + timeout
	for !done() && ctx.Err() == nil && e.cfg.Clock.Now() < deadline {
		<-e.cfg.Clock.NewTimer(remnantPoll).C()
	}
}
