// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// This file connects the fencer to the transition graphs.

// notePlan records the fencing targets of a new graph, and withdraws the fencings that it no longer has.
func (f *fencer) notePlan(g *graph.Graph) {
	f.planned = map[string]bool{}
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			if a.Operation == "stonith" && a.Attr("CRM_meta_stonith_action") != "on" {
				f.planned[strings.ToLower(a.OnNode)] = true
			}
		}
	}
	f.Fences.KeepFailuresOf(f.planned)
	for _, o := range f.operations {
		f.recallIfUnplanned(o)
	}
}

// fireFencing executes a fencing action of the graph.
func (f *fencer) fireFencing(a *graph.Action) {
	target, n := a.OnNode, f.Peers.ByName(a.OnNode)
	action := cmp.Or(a.Attr("CRM_meta_stonith_action"), f.Options.Text("stonith-action"))
	wait, failed := f.Fences.Pause(f.Now.Mono, action, target)
	switch {
	case action == "on" && f.postponeUnfencing(a):
		f.transitions.skipAction(a)
		return
	case action != "on" && n != nil && f.Roll.IsDown(view.Machine(n)) && !f.states.isPendingTooLong(n):
		f.Log(step.Info, "not fencing a node, because it is known to be down", "target", target)
		f.states.markDown(n, f.transitions.confirmLater(a))
		return
	case action != "on" && n != nil && n.Online() && f.joins.isJoining(n.Member):
		// The scheduler never runs during a join, so the plan was made before the target returned.
		f.transitions.invalidate(target + " is joining")
		f.transitions.skipAction(a)
		return
	case wait > 0:
		f.Log(step.Warn, "delaying fencing after repeated failures", "target", target, "failed", failed, "wait", wait)
		// Retry even after stonith-max-attempts, because the change that caused this scheduler run may have repaired the device.
		f.retryAfter(max(wait, minRecheckDelay))
		f.transitions.skipAction(a)
		return
	}
	f.Log(step.Warn, "Requesting fencing ("+action+") targeting node "+target, "action", a.ID)
	req := fencing.Request{
		ID: f.Cfg.NewID(), Target: target, Action: action, Client: fencing.Controller + "." + f.UUID(), Origin: f.Cfg.Name,
		Timeout: f.Options.Duration("stonith-timeout"), Delay: delayOf(a),
	}
	if n != nil {
		req.BootID, req.Member, req.IsPending = n.BootID, n.Member, f.states.isPendingTooLong(n)
	}
	if action == "on" {
		f.unfenceIDs[strings.ToLower(target)] = req.ID
	}
	f.enqueue(req)
}

// postponeUnfencing reports whether an unfencing action is not safe yet. The runner checks what the target holds.
func (f *fencer) postponeUnfencing(a *graph.Action) bool {
	var why string
	switch n := f.Peers.ByName(a.OnNode); {
	case !f.Roll.IsOpen():
		why, f.awaitsOpenRound = roll.ErrNotOpen.Error(), true
	case n != nil && f.joins.phase(n.Member) != join.Confirmed, !f.Roll.IsPresent(f.MachineNamed(a.OnNode)):
		why = "the node has not joined, so its resources are unknown"
	case f.takesDown(a.OnNode):
		why = "the node is being fenced"
	default:
		return false
	}
	f.Log(step.Info, "postponing the unfencing of a node", "target", a.OnNode, "why", why)
	return true
}

// onFenced handles the result of an operation. A success counts only if the roll call shows its target as down.
func (f *fencer) onFenced(e fencing.Event) {
	f.finish(e)
	t, n, m := f.transitions, f.Peers.ByName(e.Target), f.MachineNamed(e.Target)
	switch {
	case e.State == fencing.StateFailed && !e.Abandoned && !e.Withdrawn():
		t.confirmFencing(e, true)
		f.logFailure(e)
	case e.State == fencing.StateFailed && e.Action == "on":
		t.confirmFencing(e, true)
	case e.State == fencing.StateSuccess && e.Action == "on":
		// An earlier operation may have used outdated parameters, and a client may merely have switched the power on.
		if e.ID == f.unfenceIDs[strings.ToLower(e.Target)] {
			t.noteUnfenced(e)
		}
	case e.State == fencing.StateSuccess && n != nil && f.Roll.IsDown(m):
		f.states.markDown(n, t.confirmFencingLater(e))
		if !t.firedFencing(e.Target) {
			t.invalidate("external fencing of " + e.Target)
		}
	case e.State == fencing.StateSuccess && m.RemoteName() != "" && !f.Roll.IsPresent(m):
		f.states.markRemoteDown(m.RemoteName(), t.confirmFencingLater(e))
		t.invalidate("remote node " + e.Target + " was fenced")
	case e.State == fencing.StateSuccess && m == "":
		t.confirmFencing(e, false)
	case !f.takesDown(e.Target):
		t.invalidate("the fencing of " + e.Target + " was inconclusive")
		t.confirmFencing(e, true)
	}
}

func (f *fencer) logFailure(e fencing.Event) {
	switch wait, again := f.scheduleRetry(e.Action, e.Target); {
	case e.Action == "on":
		f.Log(step.Error, "unfencing failed; resources that require it cannot start on the node", "target", e.Target, "will_retry", again)
	case again:
		f.Log(step.Error, "fencing failed; the node's resources cannot be recovered until it is fenced", "target", e.Target, "retry_in", wait)
	default:
		f.Log(step.Error, "giving up on fencing until the cluster changes; fence the node by hand, "+
			"or make sure that it is off and run stonith_admin --confirm",
			"target", e.Target, "stonith_max_attempts", f.Options.Int("stonith-max-attempts"))
	}
}

func delayOf(a *graph.Action) time.Duration {
	d, _ := value.Duration(a.Attr("CRM_meta_priority_fencing_delay"))
	if d == 0 {
		d, _ = value.Duration(a.Attr("priority-fencing-delay"))
	}
	return d
}

// scheduleRetry arranges another attempt to fence a target after its backoff, unless
// stonith-max-attempts has been reached.
func (f *fencer) scheduleRetry(action, target string) (wait time.Duration, again bool) {
	wait, failed := f.Fences.Pause(f.Now.Mono, action, target)
	if failed >= f.Options.Int("stonith-max-attempts") {
		return 0, false
	}
	wait = max(wait, minRecheckDelay)
	f.retryAfter(wait)
	return wait, true
}

// retryAfter arranges a scheduler run after the given delay. Callers pass the remaining backoff of a fencing
// target.
func (f *fencer) retryAfter(wait time.Duration) {
	if at := f.Now.Mono + wait; !slices.Contains(f.retries, at) {
		f.retries = append(f.retries, at)
	}
	f.setRetryTimer()
}

// onRetryTimer requests a scheduler run because a backoff has ended.
func (f *fencer) onRetryTimer() {
	f.retries = slices.DeleteFunc(f.retries, func(at time.Duration) bool { return at <= f.Now.Mono })
	f.setRetryTimer()
	f.transitions.schedule("retrying a failed fencing")
}

// setRetryTimer sets the timer for the backoff that ends first.
func (f *fencer) setRetryTimer() {
	if len(f.retries) > 0 {
		f.Emit(step.SetTimer{Name: timerRefence, At: slices.Min(f.retries)})
	}
}
