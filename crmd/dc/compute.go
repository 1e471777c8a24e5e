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
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine"
)

// Bounds of the DC's cycle.
const (
	runRetry      = 250 * time.Millisecond // for the transition engine to be back
	computeRetry  = time.Second            // after the policy engine or the transition engine failed
	computeLimit  = 2 * time.Minute        // for one computation
	quorumTimeout = time.Second            // for the quorum view to follow a configuration change
	recheckFloor  = time.Second            // the soonest recheck
	// maxStaleRuns is how many computations in a row a change of the configuration may make
	// void. Where it changes all the time, no plan would ever count otherwise.
	maxStaleRuns = 2
	// replanAfter is how long a transition may go on, or come to its end, after a new
	// plan is wanted. Most end within it, and the plan after them is a plain one.
	replanAfter = 200 * time.Millisecond
)

// maybeCompute asks the policy engine when a computation is wanted and nothing
// stands in its way.
func (t *transitions) maybeCompute() {
	if t.released {
		return
	}
	if t.deferred > 0 && t.deferred <= t.Now.Mono {
		t.deferred = 0
		t.schedule("a failure that repeats itself has waited")
	}
	if !t.pending {
		if t.run == nil && t.computing == 0 && t.State == fsa.TransitionEngine {
			t.Input(fsa.InTESuccess, "nothing is left to do")
		}
		return
	}
	if t.blockedBy() != "" {
		return
	}
	if t.endShutdowns() {
		return
	}
	t.Input(fsa.InPECalc, t.why)
	t.computing, t.pending, t.stale, t.deferred = t.NextToken(), false, false, 0
	if !t.settled {
		// A successor is not to wait for starting nodes again.
		t.settled = true
		t.Send(&wire.Message{Offer: &wire.Offer{Settled: true}})
	}
	t.Log(step.Debug, "computing", "why", t.why, "version", t.Version.String())
	t.ReadOptions()
	t.warnings.checkDevices()
	root := t.Root
	if t.concurrent = t.run; t.concurrent != nil {
		root = t.concurrent.ledger.Show(root)
	}
	t.Emit(step.SetTimer{Name: timerCompute, At: t.Now.Mono + computeLimit})
	t.Emit(step.Compute{Token: t.computing, Req: pengine.Request{
		CIB: document.Compact(t.withLostQuorum(root)), Now: t.Now.Wall,
		Reference: fmt.Sprintf("pe_calc-dc-%d-%d", t.Now.Wall.Unix(), t.computing),
	}})
}

// blockedBy returns why no computation may begin now, "" where one may.
func (t *transitions) blockedBy() string {
	switch {
	case t.Root == nil || t.Stale:
		return "the CIB is not watched"
	case !t.joins.electionSettled() || !t.joins.allOffered():
		return "members are being elected with"
	case t.computing != 0:
		return "a computation is under way"
	case t.run != nil && t.Now.Mono < t.since+replanAfter:
		return "a transition is under way"
	case t.Now.Mono < t.notBefore:
		return "the last attempt failed, or transition-delay"
	case t.writer.writing() || t.writer.behind():
		return "own writes are under way"
	case !t.joins.joinsSettled() || (t.State != fsa.PolicyEngine && t.State != fsa.TransitionEngine && t.State != fsa.Idle):
		return "members are joining"
	case graceLeft(t.Cluster) > 0:
		return "a controller is expected back"
	case isolationLeft(t.Cluster) > 0:
		return "a node that is cut off may be stopping its resources"
	case t.startupWaitLeft() > 0:
		return "nodes are still starting"
	case t.Quorum.Ring.Seq < t.Ring.Seq && t.Now.Mono < t.RingSince+quorumTimeout:
		return "the quorum view is behind the membership"
	}
	return ""
}

// startupWaitLeft is how long the first computation of a cluster still waits for
// configured nodes that have not joined: a node that is just booting is not to be
// fenced.
func (t *transitions) startupWaitLeft() time.Duration {
	if t.settled {
		return 0
	}
	left := t.Started + t.Options.Duration("dc-deadtime") - t.Now.Mono
	if left <= 0 {
		return 0
	}
	for _, n := range t.Peers.All() {
		if n.Configured && (!n.Online() || t.joins.phase(n.Member) != join.Confirmed) {
			return left
		}
	}
	return 0
}

// computeTimedOut gives up a policy engine that does not answer.
func (t *transitions) computeTimedOut() {
	if t.computing != 0 {
		t.Emit(step.StopCompute{})
		t.onComputed(step.Computed{Token: t.computing, Err: errNoPlan})
	}
}

var errNoPlan = errors.New("no answer within " + computeLimit.String())

// onComputed takes in the policy engine's answer.
func (t *transitions) onComputed(ev step.Computed) {
	if t.computing != ev.Token {
		return
	}
	t.Emit(step.StopTimer{Name: timerCompute})
	beside, void := t.concurrent, t.stale
	t.computing, t.stale, t.concurrent = 0, false, nil
	if !void {
		t.staleRuns = 0
	}
	switch {
	case void:
		return // the next one is wanted already
	case ev.Err != nil:
		t.Log(step.Error, "policy engine failed", "error", ev.Err.Error())
		t.notBefore = t.Now.Mono + computeRetry
		t.schedule("the last computation failed")
		return
	}
	for _, w := range ev.Reply.Errors {
		t.Log(step.Error, "policy engine error", "text", w)
	}
	for _, w := range ev.Reply.Warnings {
		t.Log(step.Warn, "policy engine warning", "text", w)
	}
	t.recheckBy = ev.Reply.RecheckBy
	t.begin(ev.Graph, ev.Reply, beside)
}

// armTimers sets the timers that follow from the state.
func (t *transitions) armTimers() {
	if !t.pending {
		if t.deferred > 0 {
			t.Emit(step.SetTimer{Name: timerHold, At: t.deferred})
		}
		return
	}
	// What holds a computation back by time alone ends at a known moment.
	wait := max(t.notBefore-t.Now.Mono, t.startupWaitLeft(), graceLeft(t.Cluster), isolationLeft(t.Cluster))
	if t.run != nil {
		wait = max(wait, t.since+replanAfter-t.Now.Mono)
	}
	if t.writer.behind() {
		wait = max(wait, t.writer.waitDeadline()-t.Now.Mono)
	}
	if t.Quorum.Ring.Seq < t.Ring.Seq {
		wait = max(wait, t.RingSince+quorumTimeout-t.Now.Mono)
	}
	if wait > 0 {
		t.Emit(step.SetTimer{Name: timerHold, At: t.Now.Mono + wait})
	}
}

// withLostQuorum tells the policy engine that this partition has lost its quorum, where it is
// to fence itself for that. One that is only starting never had any.
func (t *transitions) withLostQuorum(root *etree.Element) *etree.Element {
	if t.Quorum.Quorate || !t.WasQuorate || !slices.Contains([]string{"fence", "suicide"}, t.Options.Text("no-quorum-policy")) {
		return root
	}
	root = document.Clone(root)
	document.Set(root, "no-quorum-panic", "1")
	return root
}
