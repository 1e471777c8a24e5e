// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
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
	s, err := Parse(c.scenario)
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
	db := &service{name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now}
	if c.hasCopy {
		w.machine(c.node).services["db"] = db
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
	for _, c := range []struct {
		name string
		exit lrmd.ExitCode
	}{{"control", outcome.OK}, {"the monitor reports an error", outcome.GenericError}} {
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

// This test checks that the watchdog spares a node in standby after an ignored error of a monitor with role=Stopped.
// The node loses quorum because the other nodes shut down.
func TestWatchdogSparesIdleNodeAfterIgnoredStoppedRoleError(t *testing.T) {
	checkIgnoredErrorIsHarmless(t, "node3", `cluster nodes=3 fencing=watchdog
resource name=db prefer=node1
standby node=node3 for=10m healed=yes
shutdown node=node2 for=10m after=40s
shutdown node=node1 for=10m after=20s`)
}
