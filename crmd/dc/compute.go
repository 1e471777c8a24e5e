// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/status"
)

// Timeouts and limits of scheduler runs.
const (
	runRetry        = 250 * time.Millisecond // delay before the transition engine is tried again
	computeRetry    = time.Second            // delay after the scheduler or the transition engine failed
	computeLimit    = 2 * time.Minute        // timeout of one scheduler run
	quorumTimeout   = time.Second            // time for the quorum view to catch up with the ring
	minRecheckDelay = time.Second            // minimum delay of a recheck
	// maxStaleRuns limits how many times in a row a configuration change or a failure may cancel the scheduler run. Without
	// a limit, a cluster that keeps changing would prevent all recovery.
	maxStaleRuns = 2
	// replanAfter is how long the DC waits for the current transition to end before it starts a requested scheduler
	// run. Most transitions end within this time, so the next plan rarely has to account for unfinished actions.
	replanAfter = 200 * time.Millisecond
)

// maybeRunScheduler starts a scheduler run if one has been requested and nothing blocks it.
func (t *transitions) maybeRunScheduler() {
	if t.released {
		return
	}
	if t.deferred > 0 && t.deferred <= t.Now.Mono {
		t.deferred = 0
		t.schedule("the retry delay after a repeated failure has ended")
	}
	t.scheduleAfterFencing()
	t.scheduleFollowUp()
	if !t.pending {
		if t.run == nil && t.computing == 0 && t.State == fsa.TransitionEngine {
			t.Input(fsa.InTESuccess, "nothing is left to do")
		}
		return
	}
	if t.blockedBy() != "" {
		return
	}
	if t.clearRemoteShutdowns() || t.forgetFailedGuestStarts() || t.states.syncAbsentRemotes() {
		return
	}
	t.states.syncRemoteEntries()
	t.writer.noteErasuresPlanned()
	t.Input(fsa.InPECalc, t.why)
	t.computing, t.pending, t.stale, t.deferred, t.followUpAt = t.NextToken(), false, false, 0, 0
	if !t.settled {
		// Announce that the startup wait is over, so that a later DC does not wait for
		// booting nodes again.
		t.settled = true
		t.Send(&wire.Message{Offer: &wire.Offer{Settled: true}})
	}
	t.Log(step.Debug, "computing", "why", t.why, "version", t.Version.String())
	t.ReadOptions()
	t.warnings.checkDevices()
	t.reprobes.update()
	root := t.Root
	t.concurrent = t.run
	if t.concurrent != nil {
		root, t.concurrent.unseenDown = t.concurrent.ledger.Show(root), nil
	}

	if members := t.joins.unstoredStandbys(); len(members) > 0 {
		root = withStandby(root, members)
	}
	root = t.claims.show(t.reprobes.show(t.starts.show(t.withProbeArrivals(root))))
	if t.DistrustsCIB() {
		root = frozen(root)
	}
	t.Emit(step.SetTimer{Name: timerCompute, At: t.Now.Mono + computeLimit})
	t.Emit(step.Compute{Token: t.computing, Req: pengine.Request{
		CIB: document.Compact(t.withLostQuorum(root)), Now: t.Now.Wall,
		Reference: fmt.Sprintf("pe_calc-dc-%d-%d", t.Now.Wall.Unix(), t.computing),
	}})
}

// blockedBy returns why a scheduler run cannot begin now, or "" if it can.
func (t *transitions) blockedBy() string {
	switch {
	case t.Root == nil || t.Stale:
		return "the controller is not receiving CIB updates"
	case !t.joins.electionSettled() || !t.joins.allOffered():
		return "an election is in progress, or a member has not received a join offer yet"
	case t.computing != 0:
		return "a scheduler run is in progress"
	case t.run != nil && t.Now.Mono < t.since+replanAfter:
		return "a transition is in progress"
	case t.Now.Mono < t.notBefore:
		return "waiting until transition-delay or the backoff after a failure has passed"
	case t.writer.isWriting() || t.writer.isCIBBehind():
		return "the DC's updates have not appeared in the CIB yet"
	case t.writer.hasRefusals():
		return "the CIB has refused an update from the DC"
	case !t.joins.joinsSettled() || (t.State != fsa.PolicyEngine && t.State != fsa.TransitionEngine && t.State != fsa.Idle):
		return "members are joining"
	case !t.Options.Bool("stonith-enabled") && slices.ContainsFunc(t.Members, t.Speakers.IsIncompatible):
		// With fencing, the scheduler fences such a member. Without, it would assume that the member runs nothing.
		return "a node of an incompatible release may be running resources; stop the cluster on that node"
	case t.ReportWaitLeft() > 0:
		return "waiting for the members to report what they hold"
	case graceLeft(t.Cluster) > 0:
		return "waiting for a controller to restart"
	case isolationWaitLeft(t.Cluster) > 0:
		return "an isolated node may still be stopping its resources"
	case mergeWaitLeft(t.Cluster) > 0:
		return "waiting for the remaining nodes to return after an outage"
	case t.startupWaitLeft() > 0:
		return "nodes are still starting"
	case isQuorumBehind(t.Cluster):
		return "waiting for the quorum state of the new membership"
	case t.CIBCheck.Pending || t.CIBWaitLeft() > 0:
		return "the CIB may be outdated"
	}
	return ""
}

// startupWaitLeft returns the remaining time of the startup wait. Before the DC runs the scheduler for the first time
// in a cluster, it waits for the configured nodes to join. This wait prevents the fencing of nodes that are still
// booting. The DC does not wait for an absent node that is known to be down, because such a node would not be fenced.
func (t *transitions) startupWaitLeft() time.Duration {
	if t.settled {
		return 0
	}
	left := t.Started + t.Options.Duration("dc-deadtime") - t.Now.Mono
	if left <= 0 {
		return 0
	}
	for _, n := range t.Peers.All() {
		isDown := !n.Ring && t.IsExpectedDown(n)
		if n.Configured && !isDown && (!n.Online() || t.joins.phase(n.Member) != join.Confirmed) {
			return left
		}
	}
	return 0
}

// onSchedulerTimeout cancels a scheduler run that has not answered in time.
func (t *transitions) onSchedulerTimeout() {
	if t.computing != 0 {
		t.Emit(step.StopCompute{})
		t.onComputed(step.Computed{Token: t.computing, Err: errNoPlan})
	}
}

var errNoPlan = errors.New("no answer within " + computeLimit.String())

// onComputed handles the result of a scheduler run.
func (t *transitions) onComputed(ev step.Computed) {
	if t.computing != ev.Token {
		return
	}
	t.Emit(step.StopTimer{Name: timerCompute})
	previous, stale := t.concurrent, t.stale
	t.computing, t.stale, t.concurrent = 0, false, nil
	if !stale {
		t.staleRuns = 0
	}
	switch {
	case stale:
		return // the next run has already been requested
	case ev.Err != nil:
		t.Log(step.Error, "policy engine failed", "error", ev.Err.Error())
		t.notBefore = t.Now.Mono + computeRetry
		t.schedule("the last scheduler run failed")
		return
	}
	for _, w := range ev.Reply.Errors {
		t.Log(step.Error, "policy engine error", "text", w)
	}
	for _, w := range ev.Reply.Warnings {
		t.Log(step.Warn, "policy engine warning", "text", w)
	}
	t.recheckBy = ev.Reply.RecheckBy
	t.startTransition(ev.Graph, ev.Reply, previous)
	if !t.recheckBy.IsZero() {
		t.setRecheckTimer()
	}
}

// setHoldTimer sets a timer that expires when the DC may start a delayed scheduler run.
func (t *transitions) setHoldTimer() {
	if !t.pending {
		times := []time.Duration{t.deferred, t.followUpAt}
		if erased := t.writer.unplannedErasure(); erased.Set {
			times = append(times, erased.At+followUpDelay)
		}
		if times = slices.DeleteFunc(times, func(at time.Duration) bool { return at <= t.Now.Mono }); len(times) > 0 {
			t.Emit(step.SetTimer{Name: timerHold, At: slices.Min(times)})
		}
		return
	}
	// Several delays may apply. Wait until the longest one has ended.
	wait := max(t.notBefore-t.Now.Mono, t.startupWaitLeft(), graceLeft(t.Cluster), isolationWaitLeft(t.Cluster),
		mergeWaitLeft(t.Cluster), t.CIBWaitLeft())
	if t.run != nil {
		wait = max(wait, t.since+replanAfter-t.Now.Mono)
	}
	if t.writer.isCIBBehind() {
		wait = max(wait, t.writer.waitDeadline()-t.Now.Mono)
	}
	if t.Quorum.Ring.Seq < t.Ring.Seq {
		wait = max(wait, t.RingSince+quorumTimeout-t.Now.Mono)
	}
	if wait > 0 {
		t.Emit(step.SetTimer{Name: timerHold, At: t.Now.Mono + wait})
	}
}

// runsServices reports whether a node_state element shows a resource that may be active and is not a fence device.
func runsServices(state *etree.Element) bool {
	for r := range document.All(state, "lrm_resource") {
		if history.MayRun(r) && document.Get(r, "class") != "stonith" {
			return true
		}
	}
	return false
}

// withLostQuorum returns the CIB to pass to the scheduler. If this partition has lost quorum and no-quorum-policy
// requires self-fencing, the result is a copy in which no-quorum-panic is set. A partition that is still starting
// and has never had quorum does not count as having lost quorum.
//
// Idle nodes that joined after the loss of quorum are marked in the copy as exempt from self-fencing. The exemption
// matters if the DC cannot fence itself. That DC would otherwise reboot each node that returned, and the cluster would
// never regain quorum.
func (t *transitions) withLostQuorum(root *etree.Element) *etree.Element {
	if t.Quorum.Quorate || !t.WasQuorate || !slices.Contains([]string{"fence", "suicide"}, t.Options.Text("no-quorum-policy")) {
		return root
	}
	root = document.Clone(root)
	document.Set(root, "no-quorum-panic", "1")
	for _, n := range t.Peers.All() {
		state := document.ChildWith(document.Section(root, "status"), "node_state", "id", n.UUID())
		if state != nil && !slices.Contains(t.LastQuorum, n.ID) && !runsServices(state) {
			document.Set(state, status.JoinedWithoutQuorumAttr, "true")
		}
	}
	return root
}
