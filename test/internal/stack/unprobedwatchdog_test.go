// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"testing"
	"time"
)

// playWithOutsideStart runs a scenario in which the service "db" is started on a node without the cluster's knowledge.
// That happens as soon as the trace contains the given text. The test fails if a checker finds a violation
// in the first five minutes.
func playWithOutsideStart(t *testing.T, node, when, text string, edits ...func(*world)) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	for _, edit := range edits {
		edit(w)
	}
	w.begin()
	m, started := w.machine(node), false
	for read := 0; w.failure == nil && !w.finished && w.now < 5*time.Minute; w.advance() {
		if !started && bytes.Contains(trace.Bytes()[read:], []byte(when)) {
			started = true
			m.services["db"] = &service{name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now}
		}
		read = trace.Len()
	}
	if !started {
		t.Fatalf("the trace has no line with %q", when)
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
}

// This test checks that watchdog fencing does not spare a member that has not been probed. After a power failure, the
// init system of node3 starts the service "db". Node3 joins, arms its watchdog, and is cut off during the probe of db.
// The other nodes must not start db while it still runs on node3.
func TestWatchdogResetsIsolatedMemberThatHasNotBeenProbed(t *testing.T) {
	for _, c := range []struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=3 fencing=`+c.fencing+`
resource name=db prefer=node1 monitor=18s stop=3s
power-off node=node1,node2,node3 for=2s healed=yes
write after=2100ms
partition node=node3 for=2m after=`+c.after)
		})
	}
}

// This test checks that a restart of the controller does not end the protection of a service that was started by hand.
// The administrator follows the documented procedure: start db on node3 in maintenance, refresh it, and end the
// maintenance. Node3 is cut off before its probe has ended, and must be reset before db starts elsewhere.
func TestRestartedControllerRemembersRecentMaintenance(t *testing.T) {
	for name, fault := range map[string]string{"control": "write", "controller restarts": "kill node=node3 daemon=crmd"} {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP refresh", `cluster nodes=3 fencing=watchdog
resource name=db prefer=node1 monitor=18s stop=3s
disable resource=db for=40s healed=yes
maintenance for=21s after=25s
refresh resource=db after=20s
`+fault+` after=1200ms
partition node=node3 for=2m after=1s`)
		})
	}
}

// This test checks that a node with a service that was started by hand does not count as fenced without a reset. The
// cluster has a power switch, with watchdogs as the fallback. Node1 has shut down, and the fencing of node2 ends the
// quorum. Node1 and node2 return while neither node3 nor the switch can be reached, and db is then managed again.
func TestIdleNodeIsNotFalselyFencedAfterFencingEndedQuorum(t *testing.T) {
	for name, step := range map[string]string{"control with a shutdown": "shutdown node=node2 for=40s", "fencing": "fence node=node2"} {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP shutdown node=node1", `cluster nodes=3 boot-time=40s
resource name=db prefer=node1
disable resource=db for=20s healed=yes
unmanage resource=db for=3m after=5s
shutdown node=node1 for=50s after=20s
`+step+` after=10s
partition node=node3 for=10m after=30s
break-device for=10m after=1ms`, withClusterOption("stonith-watchdog-timeout", "10s"))
		})
	}
}

// This test checks that a member that has not been probed is not spared even if probes are quick. After a power failure,
// node3 boots 15 s later than the others, and its init system starts the service "db". Node3 joins, and is cut off while
// the first plan still waits for node5.
func TestWatchdogResetsMemberThatIsIsolatedBeforeFirstPlan(t *testing.T) {
	for _, c := range []struct{ name, fencing, after string }{
		{"control with a power switch", "device", "2s"},
		{"control with a partition after the probes", "watchdog", "30s"},
		{"partition before the first plan", "watchdog", "2s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=5 fencing=`+c.fencing+`
resource name=db prefer=node1
power-off node=node5 for=1m healed=yes
power-off node=node3 for=17s after=1ms
power-off node=node1,node2,node4 for=2s after=1ms
write after=17100ms
partition node=node3 for=2m after=`+c.after)
		})
	}
}
