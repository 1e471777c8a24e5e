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
// such an operation, the controller repeats the request. It would be unsafe to kill the agent and run it again. On
// a second run, many agents report success as soon as they see that the work has begun, even if it is unfinished.
// The first agent process therefore keeps running until it finishes. Its parent is a subreaper process, which
// saves the agent's result. The next executor answers the repeated request with the saved result.

// outlastsExecutor reports whether the agent of an action keeps running when the executor exits.
func outlastsExecutor(action string) bool {
	return action == "stop" || action == "promote" || action == "demote"
}

// handoverFile returns the path of the file in which an agent's parent process (the subreaper)
// saves the result of an operation on the resource. The file name depends on the kernel's boot
// ID, so that a file from before a reboot is never used. The directory is normally emptied by
// a reboot, but not if the node runs with --root.
func (e *Executor) handoverFile(resource string) string {
	return filepath.Join(e.cfg.Dir, fmt.Sprintf("outcome-%x", sha256.Sum256([]byte(e.kernel+resource))))
}

func (r remnant) hasAgentEnded() bool { return !exec.IsSupervising(r.subreaper) }

// inheritedRuns returns the operations on a resource that an earlier executor started and whose agents are still
// running.
func (e *Executor) inheritedRuns(resource string) []remnant {
	return slices.DeleteFunc(e.lingering.of(resource), func(r remnant) bool { return !outlastsExecutor(r.action) || r.hasAgentEnded() })
}

// isHandedOver reports whether the resource has an operation from an earlier executor that this executor must take
// over. That is the case if the operation's agent is still running, or if the agent has exited and its parent process
// has saved the result.
func (e *Executor) isHandedOver(resource string) bool {
	if len(e.inheritedRuns(resource)) > 0 {
		return true
	}
	_, err := os.Stat(e.handoverFile(resource))
	return err == nil
}

// mustTakeOver reports whether a request is affected by an operation that an earlier executor has handed over. A saved
// result does not affect a recurring operation.
func (e *Executor) mustTakeOver(req agents.Request) bool {
	if req.Interval > 0 {
		return len(e.inheritedRuns(req.Instance)) > 0
	}
	return e.isHandedOver(req.Instance)
}

// endInheritedRuns prevents req from running concurrently with an earlier executor's agent for the same resource. It
// reports whether all such agents have exited.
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

// runAfterHandover runs the request req when an earlier executor has left an unfinished or unreported operation on
// the same resource; see [Executor.isHandedOver].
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
		// The earlier executor's agent ran under a subreaper process, which might be about to exit. Wait briefly for
		// that exit. Otherwise the subreaper would look like a leftover process of a failed operation, and this
		// executor would needlessly run the agent one more time.
		e.awaitRemnants(ctx, inherited, exitGrace)
		return e.runConclusively(ctx, c, req)
	}
	if req.Action != "stop" && req.Action != "demote" || !e.isHandedOver(req.Instance) {
		return runAgain()
	}
	// The saved result might be out of date. While no executor was running, leftover processes of an earlier operation
	// could have changed the resource and then exited. The action that started those processes is unknown, so assume
	// the worst case. The worst case is a promotion, because a promotion's leftover processes can invalidate both the
	// result "stopped" and the result "unpromoted".
	saved := c.Run(ctx, req)
	if !canOverturn("promote", req, saved) {
		return saved
	}
	return resultOfTwoRuns(req, saved, runAgain())
}

// dropSavedOutcome deletes the saved result of an operation that an earlier executor started for the resource. It
// deletes the result if req shows that the controller will not repeat that operation. The result is kept if req is one
// of the following:
//   - A recurring operation.
//   - A notification. The controller sends notifications before it repeats the operation.
//   - A stop, promotion or demotion. Package exec then decides whether the saved result
//     belongs to the same command.
func (e *Executor) dropSavedOutcome(req agents.Request) {
	if req.Interval == 0 && req.Action != "notify" && !outlastsExecutor(req.Action) {
		_ = os.Remove(e.handoverFile(req.Instance))
	}
}
