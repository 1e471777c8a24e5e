// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// unmanageApp takes the resource "app" out of the cluster's control after the first step.
func unmanageApp(w *world) {
	if w.script.next == 1 && w.ledger.last == 1 {
		w.configure(Line{}, "", w.cfg.resource("app").attribute("meta_attributes", "meta", "is-managed", "false"))
	}
}

// sweepWrites plays an outage with several delays of its write, because the times of the device and the scheduler vary.
// Some of these delays make the scheduler run while the fencing ends.
func sweepWrites(t *testing.T, writingAfter func(delay string) outage) {
	t.Helper()
	t.Run("control with an earlier write", writingAfter("1s").mustEnd)
	t.Run("control with a later write", writingAfter("2500ms").mustEnd)
	for ms := 1700; ms <= 2000; ms += 30 {
		delay := fmt.Sprint(ms, "ms")
		t.Run(delay, writingAfter(delay).mustEnd)
	}
}

// A node with a partly unmanaged group loses power. An unrelated write makes the DC plan again, and the fencing succeeds
// while the scheduler runs. The old transition is still stopping the proxy, so it is replaced and never ends. The new
// one lacks the fencing, but the DC must still plan once more, because the scheduler has not seen the erased history.
// In the controls, the write comes earlier or later.
func TestReplanAfterFencingThatEndsDuringSchedulerRun(t *testing.T) {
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

// The fencing frees a partly unmanaged group. Its recovery must not wait for the slow start of an unrelated resource.
func TestReplanAfterFencingDoesNotWaitForUnrelatedStart(t *testing.T) {
	outage{service: "db", watch: unmanageApp, text: `cluster
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
resource name=warehouse prefer=node2 start=10m
write
power-off node=node2 for=1h after=10s`}.mustEndByItself(t)
}

// A resource fails to start on every node. The expiry of those failures must not wait for the slow start of an unrelated resource.
func TestFailureExpiresDuringUnrelatedStart(t *testing.T) {
	outage{service: "db", text: `cluster
resource name=db failure-timeout=30s
resource name=warehouse start=10m
fail-action resource=db action=start times=3 after=0s`}.mustEndByItself(t)
}
