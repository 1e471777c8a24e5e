// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// A secondCopy describes a run in which "db" runs on node1, and a second copy is started on node3 outside the cluster.
// The resource has a monitor with role=Stopped, which has already reported "not running" on node3. Node3 is cut off while
// the dependent resource "app" is stopping slowly, so node3 must be reset before db starts again.
type secondCopy struct {
	name    string
	fencing string
	step    string // the step at which the second copy starts
	faults  string // the faults, or "" if node3 is merely cut off
	// The remaining fields are those of [stoppedMonitorRun].
	onFail     string
	exit       lrmd.ExitCode
	failsAfter time.Duration
}

func (c secondCopy) check(t *testing.T) {
	t.Helper()
	scenario := "cluster nodes=3 fencing=" + c.fencing + `
resource name=db prefer=node1 stop=3s
resource name=app prefer=node1 after=db stop=30s
` + c.step + " healed=yes\n" + cmp.Or(c.faults, "partition node=node3 for=4m after=15s")
	stoppedMonitorRun{scenario: scenario, node: "node3", hasCopy: true, onFail: c.onFail, exit: c.exit, failsAfter: c.failsAfter}.play(t)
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

// This test checks that "not installed" and "invalid parameter" count as findings of a monitor with role=Stopped. The
// scheduler reads these exit codes as "stopped" only for a probe. After a recurring monitor it plans a stop, and relies
// on fencing if the node is lost.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorReportsHardError(t *testing.T) {
	for _, c := range []struct {
		name string
		exit lrmd.ExitCode
	}{
		{"control with a generic error", outcome.GenericError},
		{"not installed", outcome.NotInstalled},
		{"invalid parameter", outcome.InvalidParam},
	} {
		t.Run(c.name, func(t *testing.T) {
			secondCopy{fencing: "watchdog", step: "write", exit: c.exit}.check(t)
		})
	}
}

// This test checks that a node still knows of a service that a monitor with role=Stopped has found, after a parameter
// change has cleared the failure. The finding then exists only in the monitor's regular record. The node is cut off,
// becomes its own DC and cancels the monitor, which deletes that record.
func TestServiceFoundByCanceledMonitorIsRememberedAfterParameterChange(t *testing.T) {
	const partition = " after=10s\npartition node=node3 for=4m after=5s"
	for _, c := range []secondCopy{
		{name: "control with an unrelated change", fencing: "watchdog", step: "write", faults: "write" + partition},
		{name: "control with a power switch", fencing: "device", step: "write", faults: "set resource=db" + partition},
		{name: "a parameter changes", fencing: "watchdog", step: "write", faults: "set resource=db" + partition},
		{name: "a reloadable parameter changes", fencing: "watchdog", step: "write", faults: "set resource=db reload=yes" + partition},
	} {
		t.Run(c.name, c.check)
	}
}
