// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd/classes"
)

// This file hands a running stop, promotion or demotion over to the next executor. If the executor restarts during
// such an operation, the controller repeats the request. Killing the agent and running it again would be unsafe,
// because many agents report success as soon as they see that the work has begun. The agent therefore runs to
// completion under its parent, a subreaper process that saves the outcome. The next executor answers the repeated
// request with that outcome.

// outlastsExecutor reports whether the agent of an action keeps running when the executor exits.
func outlastsExecutor(action string) bool {
	return action == "stop" || action == "promote" || action == "demote"
}

// handoverFile returns the file in which a subreaper saves the outcome of a resource's operation. The name includes
// the kernel's boot ID, because the directory of a node that runs under --root survives a reboot.
func (e *Executor) handoverFile(resource string) string {
	return filepath.Join(e.cfg.Dir, fmt.Sprintf("outcome-%x", sha256.Sum256([]byte(e.kernel+resource))))
}

func (r remnant) hasAgentEnded() bool { return !exec.IsSupervising(r.subreaper) }

// inheritedRuns returns those operations on a resource that an earlier executor started and whose agents are still
// running.
func (e *Executor) inheritedRuns(resource string) []remnant {
	return slices.DeleteFunc(e.lingering.of(resource), func(r remnant) bool { return !outlastsExecutor(r.action) || r.hasAgentEnded() })
}

// isHandedOver reports whether an earlier executor has left an operation on the resource to this executor. That is
// the case if the operation's agent is still running, or if its subreaper has saved an outcome.
func (e *Executor) isHandedOver(resource string) bool {
	if len(e.inheritedRuns(resource)) > 0 {
		return true
	}
	_, err := os.Stat(e.handoverFile(resource))
	return err == nil
}

// endInheritedRuns ensures that req does not run at the same time as an agent that an earlier executor started for
// the same resource. It reports whether all such agents have exited.
//
// If req is a monitor, a notification or a repetition of the earlier action, endInheritedRuns waits for the
// earlier agent. Any other request shows that the cluster has abandoned the earlier action, so the earlier agent
// is killed.
func (e *Executor) endInheritedRuns(ctx context.Context, req agents.Request) bool {
	for _, r := range e.inheritedRuns(req.Instance) {
		if req.Action == r.action || req.Action == "monitor" || req.Action == "notify" {
			e.cfg.Log.Info("waiting for an agent that the previous executor started", "resource", r.resource, "action", r.action)
		} else {
			e.cfg.Log.Warn("killing an agent that the previous executor started", "resource", r.resource, "action", r.action)
			exec.CancelRun(r.subreaper)
		}
		e.poll(ctx, req.Timeout, r.hasAgentEnded)
	}
	return len(e.inheritedRuns(req.Instance)) == 0
}

// runAfterHandover runs an operation of a resource for which [Executor.isHandedOver] is true.
func (e *Executor) runAfterHandover(ctx context.Context, c classes.Class, req agents.Request) agents.Result {
	inherited := slices.DeleteFunc(e.lingering.of(req.Instance), func(r remnant) bool { return r.action != req.Action })
	if !e.endInheritedRuns(ctx, req) {
		if ctx.Err() != nil {
			return agents.Result{Exit: agents.GenericError, Status: agents.StatusCancelled}
		}
		return agents.Failed(agents.GenericError, agents.StatusTimeout, "an agent that the previous executor started is still running")
	}
	e.dropSavedOutcome(req)
	runAgain := func() agents.Result {
		// Wait briefly for the earlier run's subreaper, which might be about to exit. Otherwise the subreaper
		// would count as a leftover process, and the agent would be run an extra time.
		e.awaitRemnants(ctx, inherited, exitGrace)
		return e.runConclusively(ctx, c, req)
	}
	if req.Action != "stop" && req.Action != "demote" || !e.isHandedOver(req.Instance) {
		return runAgain()
	}
	// The saved outcome might be out of date. While no executor was running, leftover processes of an earlier
	// operation could have changed the resource and then exited. The action of that operation is unknown, so
	// assume a promotion, because the processes of a promotion can invalidate the most kinds of results.
	saved := c.Run(ctx, req)
	if !canOverturn("promote", req, saved) {
		return saved
	}
	return resultOfTwoRuns(req, saved, runAgain())
}

// dropSavedOutcome discards the outcome that a subreaper has saved for a resource, if req is a one-shot operation
// that cannot be a repetition of the saved operation. The outcome is kept if req is a notification, because a
// notification precedes the repetition. For a stop, promotion or demotion, package exec checks whether the saved
// outcome belongs to the same command.
func (e *Executor) dropSavedOutcome(req agents.Request) {
	if req.Interval == 0 && req.Action != "notify" && !outlastsExecutor(req.Action) {
		_ = os.Remove(e.handoverFile(req.Instance))
	}
}
