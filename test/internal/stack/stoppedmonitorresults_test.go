// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"cmp"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// A secondCopy describes a run in which "db" runs on node1, and a second copy is started on node3 outside the cluster.
// The resource has a monitor with role=Stopped, which has already reported "not running" on node3. Node3 is cut off while
// the dependent resource "app" is stopping slowly, so node3 must be reset before db starts again.
type secondCopy struct {
	name    string
	fencing string
	step    string // the step at which the second copy starts
	faults  string // the faults, or "" if node3 is merely cut off
	onFail  string // the policy of the monitor, or "" for the default
	// If failsAfter is not zero, the monitors of the second copy report an error once that time has passed.
	failsAfter time.Duration
}

func (c secondCopy) check(t *testing.T) {
	s, err := Parse(`cluster nodes=3 fencing=` + c.fencing + `
resource name=db prefer=node1 stop=3s
resource name=app prefer=node1 after=db stop=30s
` + c.step + " healed=yes\n" + cmp.Or(c.faults, "partition node=node3 for=4m after=15s"))
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	operations := document.Child(document.ByID(w.nodes[0].disk.stored, "primitive", "db"), "operations")
	monitor := document.Add(operations, "op", "id", "db-stopped", "name", "monitor", "role", "Stopped", "interval", "7s")
	if c.onFail != "" {
		document.Set(monitor, "on-fail", c.onFail)
	}
	w.begin()
	for w.failure == nil && !w.finished && !bytes.Contains(trace.Bytes(), []byte("STEP")) {
		w.advance()
	}
	node3 := w.machine("node3")
	db := &service{name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now}
	node3.services["db"] = db
	if c.failsAfter > 0 {
		w.after(c.failsAfter, func() { db.sick = true })
	}
	for w.failure == nil && !w.finished && w.now < 3*time.Minute {
		w.advance()
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	if node3.services["db"] == db {
		t.Errorf("the second copy of db still runs on node3 at %v", w.now)
	}
}

// This test checks that a finding of a monitor with role=Stopped counts while that monitor keeps running. The monitor's
// regular record still holds the "not running" result from before the finding. The isolated node does not cancel the
// monitor if db may not run there.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorKeepsRunning(t *testing.T) {
	const disable = "disable resource=db for=60s"
	for _, c := range []secondCopy{
		{name: "control with a power switch", fencing: "device", step: disable},
		{name: "the monitor is canceled", fencing: "watchdog", step: "write"},
		{name: "the resource is disabled for a minute", fencing: "watchdog", step: disable},
		{name: "the node is in standby", fencing: "watchdog", step: "standby node=node3 for=5m"},
		{name: "the monitor has the policy standby", fencing: "watchdog", step: "write", onFail: "standby"},
	} {
		t.Run(c.name, c.check)
	}
}

// This test checks that an error from a monitor with role=Stopped makes the resource count as active. The scheduler
// plans a stop after such a result, and relies on fencing if the node is lost.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorReportsError(t *testing.T) {
	for _, c := range []secondCopy{
		{name: "control with a power switch", fencing: "device", step: "write", failsAfter: time.Millisecond},
		{name: "control in which a probe reports the error", fencing: "watchdog", step: "refresh resource=db node=node3", failsAfter: time.Millisecond},
		{name: "the first finding is an error", fencing: "watchdog", step: "write", failsAfter: time.Millisecond},
		{name: "an error follows a finding of a running service", fencing: "watchdog", step: "write", failsAfter: 8 * time.Second},
	} {
		t.Run(c.name, c.check)
	}
}

// checkSecondCopyEnds runs the given faults after a monitor has found the second copy. In the control case, a probe finds it.
func checkSecondCopyEnds(t *testing.T, faults string) {
	t.Helper()
	t.Run("control", secondCopy{fencing: "watchdog", step: "refresh resource=db node=node3", faults: faults}.check)
	t.Run("scenario", secondCopy{fencing: "watchdog", step: "write", faults: faults}.check)
}

// This test checks that an earlier "not running" result of a monitor with role=Stopped does not hide the service that
// the same monitor has found since. The record of the earlier result exists until a DC cancels the monitor. With each
// of these faults, no DC cancels the monitor.
func TestEarlierResultOfStoppedRoleMonitorDoesNotHideService(t *testing.T) {
	for _, c := range []struct{ name, faults string }{
		{"messagingd stays down", "kill node=node3 daemon=messagingd for=200s after=14s"},
		{"cibd stays down", "kill node=node3 daemon=cibd for=200s after=4s"},
		{"the node is cut off without cibd", "kill node=node3 daemon=cibd for=60s after=14s\npartition node=node3 for=4m after=1s"},
	} {
		t.Run(c.name, func(t *testing.T) { checkSecondCopyEnds(t, c.faults) })
	}
}

// This test checks that a node still knows of a service that a monitor with role=Stopped has found, after the monitor
// has been canceled and a daemon has crashed. The node is cut off, becomes its own DC and cancels the monitor. It cannot
// stop the service, so its watchdog must reset it.
func TestServiceFoundByCanceledMonitorIsRememberedAfterCrash(t *testing.T) {
	for _, daemon := range []string{"crmd", "lrmd"} {
		t.Run(daemon, func(t *testing.T) {
			checkSecondCopyEnds(t, "partition node=node3 for=4m after=15s\nkill node=node3 daemon="+daemon+" after=2s")
		})
	}
}
