// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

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
		w.machine(node).services["db"] = &service{
			name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now,
		}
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
	for _, c := range []struct{ name, firstPolicy string }{{"control", "restart"}, {"the policy changes", "ignore"}} {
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
	for _, c := range []struct{ name, firstPolicy string }{{"control", "ignore"}, {"the policy changes", "restart"}} {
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
	for _, c := range []struct{ name, timeout string }{{"control", "1h"}, {"the failure expires", "20s"}} {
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
	for _, node := range []string{"node3", "far"} {
		for _, c := range []struct{ name, change string }{{"control", "write"}, {"a parameter changes", "set resource=db"}} {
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
