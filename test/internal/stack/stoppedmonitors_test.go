// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"cmp"
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// A stoppedMonitorRun is a scenario in which the resource "db" has a monitor with role=Stopped. At the scenario's first
// step, something changes on a node where that monitor has so far reported "not running".
type stoppedMonitorRun struct {
	scenario string
	onFail   string // the policy of the monitor, or "" for the default
	node     string
	hasCopy  bool          // a second copy of db is started on the node, outside the cluster
	exit     lrmd.ExitCode // if not zero, the exit code of all later monitors on the node
	// If failsAfter is not zero, the monitors of the second copy report an error once that time has passed.
	failsAfter time.Duration
	changes    []timedChange
}

// play runs the scenario for five minutes after its first step, checks that any second copy ends in time, and returns the trace.
func (c stoppedMonitorRun) play(t *testing.T) string {
	t.Helper()
	s := parse(t, c.scenario)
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
	var db *service
	if c.hasCopy {
		db = w.machine(c.node).startByHand("db")
	}
	if c.failsAfter > 0 {
		w.after(c.failsAfter, func() { db.sick = true })
	}
	if c.exit != outcome.OK {
		w.defects = append(w.defects, defect{node: c.node, resource: "db", action: "monitor", code: c.exit})
	}
	for _, change := range c.changes {
		w.after(change.at, func() { change.apply(w) })
	}
	runFor := func(length time.Duration) {
		for end := w.now + length; w.failure == nil && !w.finished && w.now < end; {
			w.advance()
		}
	}
	runFor(3 * time.Minute) // No fault has ended yet.
	if c.hasCopy && w.machine(c.node).services["db"] == db {
		t.Errorf("the second copy of db still runs on %s at %v", c.node, w.now)
	}
	runFor(2 * time.Minute)
	if w.failure != nil {
		t.Error(w.failure)
	}
	return trace.String()
}

// checkIgnoredErrorIsHarmless checks that an idle node is neither fenced nor reset after a monitor with role=Stopped
// and on-fail=ignore has reported an error there. In the control case, the monitor keeps reporting "not running".
func checkIgnoredErrorIsHarmless(t *testing.T, node, scenario string) {
	t.Helper()
	for _, c := range sample([]struct {
		name string
		exit lrmd.ExitCode
	}{{"control", outcome.OK}, {"the monitor reports an error", outcome.GenericError}}) {
		t.Run(c.name, func(t *testing.T) {
			trace := stoppedMonitorRun{scenario: scenario, onFail: "ignore", node: node, exit: c.exit}.play(t)
			if line := regexp.MustCompile(`.* ` + node + ` +goes down.*`).FindString(trace); line != "" {
				t.Errorf("G3: %s is healthy and runs nothing, but was reset: %s", node, line)
			}
		})
	}
}

// This test checks that an idle remote node can shut down after an ignored error of a monitor with role=Stopped. The
// scheduler plans no stop after such an error, so the holder of the connection must count the node as idle too.
func TestRemoteNodeShutsDownCleanlyAfterIgnoredStoppedRoleError(t *testing.T) {
	checkIgnoredErrorIsHarmless(t, "far", `cluster nodes=3
remote
resource name=db prefer=node1
write healed=yes
shutdown node=far for=10m after=40s`)
}

// A timedChange is something that happens outside the scenario. Its time counts from the scenario's first step.
type timedChange struct {
	at    time.Duration
	apply func(*world)
}

// playWithChanges runs a scenario and reports any broken guarantee. The
// resource "db" has a monitor with role=Stopped and the given on-fail policy.
func playWithChanges(t *testing.T, scenario, onFail string, changes ...timedChange) {
	t.Helper()
	stoppedMonitorRun{scenario: scenario, onFail: onFail, changes: changes}.play(t)
}

// changeStoppedRoleMonitor sets an attribute of the monitor with role=Stopped.
func changeStoppedRoleMonitor(at time.Duration, name, value string) timedChange {
	return timedChange{at, func(w *world) {
		w.configure(Line{}, "", `<resources><primitive id="db"><operations><op id="db-stopped" `+name+`="`+value+
			`"/></operations></primitive></resources>`)
	}}
}

// startCopyByHand starts db on a node, outside the cluster.
func startCopyByHand(at time.Duration, node string) timedChange {
	return timedChange{at, func(w *world) {
		w.machine(node).startByHand("db")
	}}
}

// breakMonitors makes all later monitors of db on a node exit with the given code.
func breakMonitors(at time.Duration, node string, code lrmd.ExitCode) timedChange {
	return timedChange{at, func(w *world) {
		w.defects = append(w.defects, defect{node: node, resource: "db", action: "monitor", code: code})
	}}
}

// This test checks that a finding of a monitor with role=Stopped counts after the monitor's policy has changed from
// "ignore" to "restart". The change does not restart the monitor, so its results still carry the old policy. Node3 is cut
// off while its second copy waits for the stop of "app", so the watchdog must reset node3.
func TestWatchdogResetsNodeAfterStoppedRoleMonitorIsNoLongerIgnored(t *testing.T) {
	const scenario = `cluster nodes=3 fencing=watchdog
resource name=db prefer=node1 stop=3s
resource name=app prefer=node1 after=db stop=30s
write healed=yes
partition node=node3 for=10m after=35s`
	for _, c := range sample([]struct{ name, firstPolicy string }{{"control", "restart"}, {"the policy changes", "ignore"}}) {
		t.Run(c.name, func(t *testing.T) {
			playWithChanges(t, scenario, c.firstPolicy,
				changeStoppedRoleMonitor(0, "on-fail", "restart"), startCopyByHand(20*time.Second, "node3"))
		})
	}
}

// This test checks that an idle remote node can shut down after an error of a monitor with role=Stopped, if the
// monitor's policy was changed to "ignore" while the monitor was running. The scheduler plans no stop after that error.
func TestRemoteNodeShutsDownCleanlyAfterStoppedRoleMonitorBecomesIgnored(t *testing.T) {
	const scenario = `cluster nodes=3
remote
resource name=db prefer=node1
write healed=yes
shutdown node=far for=10m after=60s`
	for _, c := range sample([]struct{ name, firstPolicy string }{{"control", "ignore"}, {"the policy changes", "restart"}}) {
		t.Run(c.name, func(t *testing.T) {
			playWithChanges(t, scenario, c.firstPolicy,
				changeStoppedRoleMonitor(0, "on-fail", "ignore"), breakMonitors(20*time.Second, "far", outcome.GenericError))
		})
	}
}

// This test checks that an idle remote node can shut down after the error of a monitor with role=Stopped has expired.
// The monitor fails while db is unmanaged, and the administrator disables the monitor. Once the failure has expired, the
// scheduler plans no stop. In the control case the failure does not expire, so db is stopped when it is managed again.
func TestRemoteNodeShutsDownCleanlyAfterStoppedRoleErrorExpires(t *testing.T) {
	for _, c := range sample([]struct{ name, timeout string }{{"control", "1h"}, {"the failure expires", "20s"}}) {
		t.Run(c.name, func(t *testing.T) {
			playWithChanges(t, `cluster nodes=3
remote
resource name=db prefer=node1 failure-timeout=`+c.timeout+`
unmanage resource=db for=90s healed=yes
shutdown node=far for=10m after=120s`, "restart",
				breakMonitors(5*time.Second, "far", outcome.GenericError), changeStoppedRoleMonitor(20*time.Second, "enabled", "false"))
		})
	}
}

// This test checks that the scheduler remembers a second copy after a parameter change has cleared the failure of the
// monitor with role=Stopped. The finding then exists only in the monitor's regular record. A move of db to that node
// cancels the monitor, which deletes the record. The node then shuts down while "app" is still stopping. The cluster
// must stop the second copy before it starts db again.
func TestSecondCopyIsStoppedAtShutdownAfterItsRecordIsDeleted(t *testing.T) {
	for _, node := range sample([]string{"node3", "far"}) {
		for _, c := range sample([]struct{ name, change string }{{"control", "write"}, {"a parameter changes", "set resource=db"}}) {
			t.Run(node+"/"+c.name, func(t *testing.T) {
				stoppedMonitorRun{node: node, hasCopy: true, scenario: `cluster nodes=3
remote
resource name=db prefer=node1 stop=3s
resource name=app prefer=node1 after=db stop=30s
write healed=yes
` + c.change + ` after=10s
move resource=db to=` + node + ` after=3s
shutdown node=` + node + ` for=10m after=3s`}.play(t)
			})
		}
	}
}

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
	for _, c := range sample([]secondCopy{
		{name: "control with a power switch", fencing: "device", step: disable},
		{name: "the monitor is canceled", fencing: "watchdog", step: "write"},
		{name: "the resource is disabled for a minute", fencing: "watchdog", step: disable},
		{name: "the node is in standby", fencing: "watchdog", step: "standby node=node3 for=5m"},
		{name: "the monitor has the policy standby", fencing: "watchdog", step: "write", onFail: "standby"},
	}) {
		t.Run(c.name, c.check)
	}
}

// This test checks that an error from a monitor with role=Stopped makes the resource count as active. The scheduler
// plans a stop after such a result, and relies on fencing if the node is lost.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorReportsError(t *testing.T) {
	for _, c := range sample([]secondCopy{
		{name: "control with a power switch", fencing: "device", step: "write", failsAfter: time.Millisecond},
		{name: "control in which a probe reports the error", fencing: "watchdog", step: "refresh resource=db node=node3", failsAfter: time.Millisecond},
		{name: "the first finding is an error", fencing: "watchdog", step: "write", failsAfter: time.Millisecond},
		{name: "an error follows a finding of a running service", fencing: "watchdog", step: "write", failsAfter: 8 * time.Second},
	}) {
		t.Run(c.name, c.check)
	}
}

// checkSecondCopyEnds runs the given faults after a monitor has found the second copy. In the control case, a probe finds it.
func checkSecondCopyEnds(t *testing.T, faults string) {
	t.Helper()
	runInFullTier(t, "control", secondCopy{fencing: "watchdog", step: "refresh resource=db node=node3", faults: faults}.check)
	t.Run("scenario", secondCopy{fencing: "watchdog", step: "write", faults: faults}.check)
}

// This test checks that an earlier "not running" result of a monitor with role=Stopped does not hide the service that
// the same monitor has found since. The record of the earlier result exists until a DC cancels the monitor. With each
// of these faults, no DC cancels the monitor.
func TestEarlierResultOfStoppedRoleMonitorDoesNotHideService(t *testing.T) {
	for _, c := range sample([]struct{ name, faults string }{
		{"messagingd stays down", "kill node=node3 daemon=messagingd for=200s after=14s"},
		{"cibd stays down", "kill node=node3 daemon=cibd for=200s after=4s"},
		{"the node is cut off without cibd", "kill node=node3 daemon=cibd for=60s after=14s\npartition node=node3 for=4m after=1s"},
	}) {
		t.Run(c.name, func(t *testing.T) { checkSecondCopyEnds(t, c.faults) })
	}
}

// This test checks that a node still knows of a service that a monitor with role=Stopped has found, after the monitor
// has been canceled and a daemon has crashed. The node is cut off, becomes its own DC and cancels the monitor. It cannot
// stop the service, so its watchdog must reset it.
func TestServiceFoundByCanceledMonitorIsRememberedAfterCrash(t *testing.T) {
	for _, daemon := range sample([]string{"crmd", "lrmd"}) {
		t.Run(daemon, func(t *testing.T) {
			checkSecondCopyEnds(t, "partition node=node3 for=4m after=15s\nkill node=node3 daemon="+daemon+" after=2s")
		})
	}
}

// This test checks that "not installed" and "invalid parameter" count as findings of a monitor with role=Stopped. The
// scheduler reads these exit codes as "stopped" only for a probe. After a recurring monitor it plans a stop, and relies
// on fencing if the node is lost.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorReportsHardError(t *testing.T) {
	for _, c := range sample([]struct {
		name string
		exit lrmd.ExitCode
	}{
		{"control with a generic error", outcome.GenericError},
		{"not installed", outcome.NotInstalled},
		{"invalid parameter", outcome.InvalidParam},
	}) {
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
	for _, c := range sample([]secondCopy{
		{name: "control with an unrelated change", fencing: "watchdog", step: "write", faults: "write" + partition},
		{name: "control with a power switch", fencing: "device", step: "write", faults: "set resource=db" + partition},
		{name: "a parameter changes", fencing: "watchdog", step: "write", faults: "set resource=db" + partition},
		{name: "a reloadable parameter changes", fencing: "watchdog", step: "write", faults: "set resource=db reload=yes" + partition},
	}) {
		t.Run(c.name, c.check)
	}
}
