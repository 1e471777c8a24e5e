// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// unmanageApp makes the resource "app" unmanaged after the scenario's first step.
func unmanageApp(w *world) {
	if w.script.next == 1 && w.ledger.last == 1 {
		w.configure(Line{}, "", w.cfg.resource("app").attribute("meta_attributes", "meta", "is-managed", "false"))
	}
}

// sweepWrites runs an outage scenario several times, and varies the delay before the scenario's CIB write. The
// write makes the DC run the scheduler, and the goal is for the fencing to finish during that scheduler run. A
// single delay would not hit that moment reliably, because neither the fence device nor the scheduler takes a
// fixed time.
func sweepWrites(t *testing.T, writingAfter func(delay string) outage) {
	t.Helper()
	t.Run("control with an earlier write", writingAfter("1s").mustEnd)
	t.Run("control with a later write", writingAfter("2500ms").mustEnd)
	for ms := 1700; ms <= 2000; ms += 30 {
		delay := fmt.Sprint(ms, "ms")
		t.Run(delay, writingAfter(delay).mustEnd)
	}
}

// This test checks that the DC runs the scheduler again if a fencing finishes during a scheduler run. Node2 runs a
// group with one unmanaged member, and loses power. While node2 is being fenced, an unrelated CIB write makes the
// DC run the scheduler, and the fencing succeeds during that run.
//
// The previous transition is still stopping the resource "proxy" at that time. The transition from the new scheduler
// run therefore replaces an unfinished transition, and contains no fencing action of its own. The fencing has erased
// node2's operation history, but the input of the new scheduler run still had that history. The DC must therefore run
// the scheduler once more. In the control cases, the CIB write happens earlier or later.
func TestSchedulerRunsAgainIfFencingFinishesDuringRun(t *testing.T) {
	writingAfter := func(delay string) outage {
		return outage{service: "db", watch: unmanageApp, text: `cluster fence-time=2s compute-time=300ms
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
resource name=web prefer=node2
resource name=proxy after=web prefer=node3 stop=10s
write
power-off node=node2 for=1h after=10s
write on=fence after=` + delay}
	}
	sweepWrites(t, writingAfter)
}

// This test checks that the recovery of a group does not wait for the slow start of an unrelated resource. The
// group has one unmanaged member, and can be recovered only after its node has been fenced.
func TestRecoveryAfterFencingDoesNotWaitForUnrelatedStart(t *testing.T) {
	outage{service: "db", watch: unmanageApp, text: `cluster
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
resource name=warehouse prefer=node2 start=10m
write
power-off node=node2 for=1h after=10s`}.mustEndByItself(t)
}

// This test checks that failures expire on time while an unrelated resource is starting slowly. The resource db
// fails to start on every node. The cluster must start db after the failure timeout, without waiting for the
// unrelated start to finish.
func TestFailureExpiresDuringUnrelatedStart(t *testing.T) {
	outage{service: "db", text: `cluster
resource name=db failure-timeout=30s
resource name=warehouse start=10m
fail-action resource=db action=start times=3 after=0s`}.mustEndByItself(t)
}
