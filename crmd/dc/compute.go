// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/pengine"
)

// Bounds of the DC's cycle.
const (
	runRetry     = 250 * time.Millisecond // for the transition engine to be back
	computeRetry = time.Second            // after the policy engine or the transition engine failed
	computeLimit = 2 * time.Minute        // for one computation
	ringPatience = time.Second            // for the quorum view to follow a configuration change
	recheckFloor = time.Second            // the soonest recheck
	// maxVoids is how many computations in a row a change of the configuration may make
	// void. Where it changes all the time, no plan would ever count otherwise.
	maxVoids = 2
	// replanAfter is how long a transition may go on, or come to its end, after a new
	// plan is wanted. Most end within it, and the plan after them is a plain one.
	replanAfter = 200 * time.Millisecond
)

// maybeCompute asks the policy engine when a computation is wanted and nothing
// stands in its way.
func (d *Controller) maybeCompute() {
	t := &d.te
	if d.released {
		return
	}
	if t.deferred > 0 && t.deferred <= d.Now.Mono {
		t.deferred = 0
		d.want("a failure that repeats itself has waited")
	}
	if !t.wanted {
		if t.run == nil && t.computing == 0 && d.State == fsa.TransitionEngine {
			d.Input(fsa.InTESuccess, "nothing is left to do")
		}
		return
	}
	if d.holdBack() != "" {
		return
	}
	if d.endShutdowns() {
		return
	}
	d.Input(fsa.InPECalc, t.why)
	t.computing, t.wanted, t.void, t.deferred = d.NextToken(), false, false, 0
	if !d.settled {
		// A successor is not to wait for starting nodes again.
		d.settled = true
		d.Send(&wire.Message{Offer: &wire.Offer{Settled: true}})
	}
	d.Log(step.Debug, "computing", "why", t.why, "version", d.Version.String())
	d.ReadOptions()
	d.warnOfDevices()
	root := d.Root
	if t.shown = t.run; t.shown != nil {
		root = t.shown.ledger.Show(root)
	}
	d.Emit(step.SetTimer{Name: timerCompute, At: d.Now.Mono + computeLimit})
	d.Emit(step.Compute{Token: t.computing, Req: pengine.Request{
		CIB: document.Compact(d.withLostQuorum(root)), Now: d.Now.Wall,
		Reference: fmt.Sprintf("pe_calc-dc-%d-%d", d.Now.Wall.Unix(), t.computing),
	}})
}

// holdBack returns why no computation may begin now, "" where one may.
func (d *Controller) holdBack() string {
	switch {
	case d.Root == nil || d.Stale:
		return "the CIB is not watched"
	case !d.electionSettled() || !d.allOffered():
		return "members are being elected with"
	case d.te.computing != 0:
		return "a computation is under way"
	case d.te.run != nil && d.Now.Mono < d.te.since+replanAfter:
		return "a transition is under way"
	case d.Now.Mono < d.te.notBefore:
		return "the last attempt failed, or transition-delay"
	case len(d.writes) > 0 || d.behind():
		return "own writes are under way"
	case !d.joinsSettled() || (d.State != fsa.PolicyEngine && d.State != fsa.TransitionEngine && d.State != fsa.Idle):
		return "members are joining"
	case d.graceLeft() > 0:
		return "a controller is expected back"
	case d.isolationLeft() > 0:
		return "a node that is cut off may be stopping its resources"
	case d.coldLeft() > 0:
		return "nodes are still starting"
	case d.Quorum.Ring.Seq < d.Ring.Seq && d.Now.Mono < d.RingSince+ringPatience:
		return "the quorum view is behind the membership"
	}
	return ""
}

// allOffered reports whether each member was invited to join.
func (d *Controller) allOffered() bool {
	for _, m := range d.Members {
		if d.book.Phase(m) == join.None && !d.crashLoops(m) {
			return false
		}
	}
	return true
}

// coldLeft is how long the first computation of a cluster still waits for
// configured nodes that have not joined: a node that is just booting is not to be
// fenced.
func (d *Controller) coldLeft() time.Duration {
	if d.settled {
		return 0
	}
	left := d.Started + d.Options.Duration("dc-deadtime") - d.Now.Mono
	if left <= 0 {
		return 0
	}
	for _, n := range d.Peers.All() {
		if n.Configured && (!n.Online() || d.book.Phase(n.Member) != join.Confirmed) {
			return left
		}
	}
	return 0
}

// computeTimedOut gives up a policy engine that does not answer.
func (d *Controller) computeTimedOut() {
	if d.te.computing != 0 {
		d.Emit(step.StopCompute{})
		d.Computed(step.Computed{Token: d.te.computing, Err: errNoPlan})
	}
}

var errNoPlan = errors.New("no answer within " + computeLimit.String())

// Computed takes in the policy engine's answer.
func (d *Controller) Computed(ev step.Computed) {
	t := &d.te
	if t.computing != ev.Token {
		return
	}
	d.Emit(step.StopTimer{Name: timerCompute})
	beside, void := t.shown, t.void
	t.computing, t.void, t.shown = 0, false, nil
	if !void {
		t.voids = 0
	}
	switch {
	case void:
		return // the next one is wanted already
	case ev.Err != nil:
		d.Log(step.Error, "policy engine failed", "error", ev.Err.Error())
		t.notBefore = d.Now.Mono + computeRetry
		d.want("the last computation failed")
		return
	}
	for _, w := range ev.Reply.Errors {
		d.Log(step.Error, "policy engine error", "text", w)
	}
	for _, w := range ev.Reply.Warnings {
		d.Log(step.Warn, "policy engine warning", "text", w)
	}
	d.recheckBy = ev.Reply.RecheckBy
	d.begin(ev.Graph, ev.Reply, beside)
}

// armTimers sets the timers that follow from the state.
func (d *Controller) armTimers() {
	if at, ok := d.fences.Deadline(); ok {
		d.Emit(step.SetTimer{Name: timerFence, At: at})
	}
	t := &d.te
	if !t.wanted {
		if t.deferred > 0 {
			d.Emit(step.SetTimer{Name: timerHold, At: t.deferred})
		}
		return
	}
	// What holds a computation back by time alone ends at a known moment.
	wait := max(t.notBefore-d.Now.Mono, d.coldLeft(), d.graceLeft(), d.isolationLeft())
	if t.run != nil {
		wait = max(wait, t.since+replanAfter-d.Now.Mono)
	}
	if d.behind() {
		wait = max(wait, d.needSince+needPatience-d.Now.Mono)
	}
	if d.Quorum.Ring.Seq < d.Ring.Seq {
		wait = max(wait, d.RingSince+ringPatience-d.Now.Mono)
	}
	if wait > 0 {
		d.Emit(step.SetTimer{Name: timerHold, At: d.Now.Mono + wait})
	}
}
