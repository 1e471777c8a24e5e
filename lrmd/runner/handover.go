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

// The controller repeats a stop, promotion or demotion if the executor restarts while it runs. Killing the agent and
// running it again would be unsafe, because many agents report success as soon as they see that the work has begun. The
// agent therefore finishes below its subreaper, and the next executor answers the repeated request with its outcome.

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

// inheritedRuns returns the operations of a resource whose agents have outlasted an executor and are still running.
func (e *Executor) inheritedRuns(resource string) []remnant {
	return slices.DeleteFunc(e.lingering.of(resource), func(r remnant) bool { return !outlastsExecutor(r.action) || r.hasAgentEnded() })
}

// isHandedOver reports whether a subreaper is finishing, or has finished, an earlier executor's operation on a resource.
func (e *Executor) isHandedOver(resource string) bool {
	if len(e.inheritedRuns(resource)) > 0 {
		return true
	}
	_, err := os.Stat(e.handoverFile(resource))
	return err == nil
}

// endInheritedRuns makes sure that no agent of an earlier executor runs beside the requested one, and reports whether
// that is so. A repetition, a monitor or a notification waits for such an agent. Any other action shows that the
// cluster has given up on it, so the agent is killed.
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
		// The earlier run's subreaper may be about to exit. If it counted as a leftover process, the agent would run once more.
		e.awaitRemnants(ctx, inherited, exitGrace)
		return e.runConclusively(ctx, c, req)
	}
	if req.Action != "stop" && req.Action != "demote" || !e.isHandedOver(req.Instance) {
		return runAgain()
	}
	// Leftover processes of an earlier operation may have undone the saved outcome and then exited while no executor was
	// running. That operation is unknown, so assume a promotion, whose processes can invalidate the most results.
	saved := c.Run(ctx, req)
	if !canOverturn("promote", req, saved) {
		return saved
	}
	return resultOfTwoRuns(req, saved, runAgain())
}

// dropSavedOutcome discards the saved outcome of a resource before a one-shot operation that cannot be its repetition.
// A notification keeps it, because it precedes the repetition. Package exec checks the other operations.
func (e *Executor) dropSavedOutcome(req agents.Request) {
	if req.Interval == 0 && req.Action != "notify" && !outlastsExecutor(req.Action) {
		_ = os.Remove(e.handoverFile(req.Instance))
	}
}
