// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// A transition is "terminated" if it ends with actions that could not run, although it was not aborted. The DC cannot
// count on another event to trigger the scheduler, so it plans again after a delay that doubles each time.
const (
	retryTerminated = 2 * time.Second
	maxDoublings    = 9
)

// schedule marks all earlier transitions as outdated, and requests a scheduler run.
func (t *transitions) schedule(why string) {
	t.outdated = t.last
	if t.computing != 0 {
		// The plan that is being computed is outdated too. It has no transition number yet, so mark all numbers as
		// outdated.
		t.outdated = math.MaxInt
	}
	t.requestRun(why)
}

// requestRun requests a scheduler run.
func (t *transitions) requestRun(why string) {
	if !t.pending {
		t.pending, t.why, t.since = true, why, t.Now.Mono
		if delay := t.Options.Duration("transition-delay"); delay > 0 {
			t.notBefore = max(t.notBefore, t.Now.Mono+delay)
		}
	}
}

// invalidate is like [transitions.abort], but also cancels the scheduler run in progress. Use it when a plan based
// on that run's input would be unsafe, for example after a change of quorum or membership.
func (t *transitions) invalidate(why string) {
	if t.computing != 0 && !t.stale {
		t.stale = true
		t.staleRuns++
		t.Emit(step.StopCompute{})
	}
	t.abort(why)
}

// onConfigChange cancels the scheduler run in progress after a configuration change. In maintenance mode it always
// does so, because no recovery can be waiting for a plan.
func (t *transitions) onConfigChange(why string) {
	clear(t.followUps)
	if t.Options.Bool("maintenance-mode") {
		t.invalidate(why)
		return
	}
	t.invalidateIfAffordable(why)
}

// invalidateIfAffordable is like [transitions.invalidate], but lets the scheduler run finish if the last maxStaleRuns
// runs were all canceled. Constant changes would otherwise prevent all recovery. The outdated plan runs only until the
// next one is ready.
func (t *transitions) invalidateIfAffordable(why string) {
	if t.staleRuns >= maxStaleRuns {
		t.abort(why)
		return
	}
	t.invalidate(why)
}

// abort requests a scheduler run and keeps the current transition from starting more actions.
func (t *transitions) abort(why string) {
	t.schedule(why)
	r := t.run
	if r == nil || r.lost {
		return
	}
	if r.aborted == "" {
		r.aborted = why
		t.Log(step.Info, "transition aborted", "transition", r.id, "why", why)
	}
	t.Emit(step.Abort{Abort: transition.Abort{Priority: transition.Infinity, Follow: transition.FollowRestart, Why: why}})
}

// setRecheckTimer sets the timer for the next periodic scheduler run, which is normally due after
// cluster-recheck-interval. The run is due earlier if the scheduler has reported a time at which its result will
// change, or if the last transition ended with the status "Terminated".
func (t *transitions) setRecheckTimer() {
	wait := t.Options.Duration("cluster-recheck-interval")
	if t.terminated > 0 {
		retry := retryTerminated << min(t.terminated-1, maxDoublings)
		if wait == 0 || retry < wait {
			wait = retry
		}
	}
	t.recheckAt = 0
	if wait > 0 {
		t.recheckAt = t.Now.Mono + wait
	}
	t.awaitRecheck()
}

// clockCheckInterval is how often the DC reads the wall clock while it waits for a time-based event. The clock may be
// set forward meanwhile.
const clockCheckInterval = time.Minute

// awaitRecheck sets the timer for the next call of [transitions.recheck].
func (t *transitions) awaitRecheck() {
	at := t.recheckAt
	if !t.recheckBy.IsZero() {
		event := t.Now.Mono + min(max(t.recheckBy.Sub(t.Now.Wall), 0), clockCheckInterval) + minRecheckDelay
		at = min(cmp.Or(at, event), event)
	}
	if at > 0 {
		t.Emit(step.SetTimer{Name: timerRecheck, At: at})
	}
}

// abortWithBackoff requests a scheduler run after a failure. It delays the run if the failure keeps
// repeating.
func (t *transitions) abortWithBackoff(key, why string) {
	pause := t.backoff.next(key, t.Now.Mono)
	if pause == 0 {
		t.abort(why)
		return
	}
	if t.pending {
		return
	}
	t.Log(step.Warn, "a failure keeps repeating; delaying the recovery", "key", key, "in_a_row", t.backoff.count(key), "wait", pause)
	if at := t.Now.Mono + pause; t.deferred == 0 || at < t.deferred {
		t.deferred = at
	}
}

// haltTransition stops the current transition without requesting another one.
func (t *transitions) haltTransition(why string) {
	if t.run != nil {
		t.Emit(step.Abort{Abort: transition.Abort{Priority: transition.Infinity, Follow: transition.FollowWait, Why: why}})
	}
}

// recheck requests the periodic scheduler run. During a transition, it requests the run only
// if a time-based event is due, such as the expiry of a failure.
//
// The method does nothing if the DC is about to exit. Each new run could plan another attempt
// to reach a remote node, and those attempts could keep the DC from exiting.
func (t *transitions) recheck() {
	if t.run != nil && t.run.leaves {
		return
	}
	isEventDue := !t.recheckBy.IsZero() && !t.Now.Wall.Before(t.recheckBy)
	switch isPeriodOver := t.recheckAt > 0 && t.Now.Mono >= t.recheckAt; {
	case isEventDue || isPeriodOver && t.run == nil:
		t.ForgetConfiguration() // A date rule may have changed a limit.
		t.schedule("cluster recheck interval passed")
	case isPeriodOver:
		t.setRecheckTimer()
	default:
		t.awaitRecheck()
	}
}

// followUpDelay is the longest time between an action that may make further actions possible, such as a fencing, and
// the next scheduler run. The DC normally waits for the current transition to end before it runs the scheduler, but
// never waits longer than this limit. Running the scheduler immediately after each such action would slow down the
// recovery when several nodes are lost.
const followUpDelay = 10 * time.Second

// scheduleAfterFencing requests a scheduler run if the history of a fenced node was erased after the last run
// began. The erased history might have been blocking other actions, for example because it showed a shutdown lock,
// an unmanaged resource or a fatal error. The run is delayed during a backoff, because each failed start of a guest
// counts as a fencing.
func (t *transitions) scheduleAfterFencing() {
	erased := t.writer.unplannedErasure()
	if erased.Set && (t.run == nil && t.deferred == 0 || t.Now.Mono >= erased.At+followUpDelay) {
		t.schedule("fencing a node may have made further actions possible")
	}
}

// maxFollowUps limits how many transitions in a row may cause a follow-up run through the same resource. The limit
// prevents an endless loop if the placement of that resource never settles.
const maxFollowUps = 3

// noteOutcome notes that a resource's action has ended. It plans a follow-up run if the action needs one, unless the
// resource has reached [maxFollowUps]. A failure resets that count, because its recovery has a backoff of its own.
func (t *transitions) noteOutcome(f *runningAction, failed bool) {
	if f.action.Primitive == nil {
		return
	}
	t.starts.noteEnd(f.action)
	name := status.StripInstance(f.action.Primitive.ID)
	if failed {
		delete(t.followUps, name)
		t.starts.dropRelated(t.Root, name)
	}
	if failed || !needsFollowUp(f.action) {
		return
	}
	if !slices.Contains(t.followUps[name], f.key.TransitionID) {
		if len(t.followUps[name]) >= maxFollowUps {
			return
		}
		t.followUps[name] = append(t.followUps[name], f.key.TransitionID)
	}
	t.followUpAt = cmp.Or(t.followUpAt, t.Now.Mono+followUpDelay)
}

// scheduleFollowUp requests another scheduler run if an action that has finished since the last run began might have
// made further actions possible. It waits for the end of the transition, but no longer than [followUpDelay]. There are
// three kinds of such actions.
//
// The first kind of action is a start or migration of a globally unique clone instance. As in Pacemaker, the
// scheduler can need several runs to move all such instances to the preferred node of a colocated resource.
// Without the extra run, the remaining instances would move only after some unrelated event. That late move would
// restart the colocated resource.
//
// The second kind is any action that the scheduler has marked with CRM_meta_replan. An example is a stop that must
// finish before a postponed change can be made. The third kind is the stop of a remote connection, because the
// connection might have to start again with a new address.
func (t *transitions) scheduleFollowUp() {
	if t.followUpAt == 0 || t.run != nil && (t.run.leaves || t.Now.Mono < t.followUpAt) {
		return
	}
	t.followUpAt = 0
	if t.deferred == 0 {
		t.schedule("an action may have made further actions possible")
	}
}

func needsFollowUp(a *graph.Action) bool {
	return (a.Operation == "start" || a.Operation == "migrate_from") && a.Attr("CRM_meta_globally_unique") == "true" ||
		a.Attr("CRM_meta_replan") == "true" ||
		a.Operation == "stop" && a.OfConnection()
}
