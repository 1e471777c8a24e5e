// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// An unseenStart simulates a cold start of a cluster whose nodes all lost power in maintenance mode. The
// highest-numbered node boots but does not join the cluster, and an administrator starts the service on that node
// by hand. The other nodes must not assume that the missing node has been fenced by its watchdog. The simulation
// fails if the service runs twice.
type unseenStart struct {
	*world
	t     *testing.T
	trace bytes.Buffer
}

// newUnseenStart creates a cluster with the given settings, runs it in maintenance mode, and then cuts the power
// of all nodes.
func newUnseenStart(t *testing.T, settings string) *unseenStart {
	t.Helper()
	s := parse(t, "cluster fencing=watchdog "+settings+"\nresource name=web\nmaintenance")
	u := &unseenStart{t: t}
	u.world = newWorld(s, &u.trace)
	u.faultsUntil = time.Hour
	u.begin()
	u.runFor(time.Minute)
	u.cutPower(Line{}.withArg("node", "all").withArg("for", "1h"))
	u.runFor(10 * time.Second)
	return u
}

func (u *unseenStart) runFor(d time.Duration) {
	u.t.Helper()
	for end := u.now + d; u.now < end; u.advance() {
		if u.failure != nil {
			u.t.Fatalf("%v\n%s", u.failure, fencingLines(u.trace.String()))
		}
	}
}

// bootWithout boots a node, and delays the start of some of its daemons.
func (u *unseenStart) bootWithout(name string, delay time.Duration, late ...daemon) {
	m := u.machine(name)
	for _, d := range late {
		m.absent[d] = u.now + delay
	}
	m.restorePower()
}

// bootLastNode boots the highest-numbered node and starts the service there by hand. If withStack is true, the
// node starts its cluster stack but is cut off from the other nodes. Otherwise, the node starts no cluster
// daemons.
func (u *unseenStart) bootLastNode(withStack bool) {
	last := u.nodes[len(u.nodes)-1]
	if withStack {
		u.partition(Line{}.withArg("node", last.name).withArg("for", "1h"))
		last.restorePower()
	} else {
		u.bootWithout(last.name, time.Hour, messagingDaemon, cibDaemon, executorDaemon, controllerDaemon)
	}
	last.startByHand("web")
}

func (u *unseenStart) endMaintenanceOnNode1() {
	var x xmlText
	x.add(`<cluster_property_set id="cib-bootstrap-options">`)
	x.pair("option", "maintenance-mode", "false")
	x.add(`</cluster_property_set>`)
	u.configure(Line{}.withArg("via", "node1"), x.String(), "")
}

// This test checks that the cluster does not rely on the watchdog of node4, which no other
// node has seen since a cold start.
//
// Node1 starts its whole cluster stack. Node2 starts only its messaging daemon, which is enough for quorum. When
// maintenance mode ends, the watchdog fencing of node4 is blocked, but only because node1's CIB might be outdated.
//
// The fencing of node4 is no longer blocked once node2's CIB daemon starts. The cluster then has to retract node4's
// watchdog record (the CIB entry that allows other nodes to rely on node4's watchdog). The fencing must not succeed in
// the short time before that retraction.
func TestWatchdogOfNodeAbsentSinceColdStartIsNotTrusted(t *testing.T) {
	for name, cibDelay := range sampleMap(map[string]time.Duration{"control": 40 * time.Second, "after the maintenance": 2 * time.Minute}) {
		for _, timing := range sampleTimings(2) {
			t.Run(fmt.Sprintf("%s/timing %d", name, timing), func(t *testing.T) {
				u := newUnseenStart(t, fmt.Sprint("nodes=4 auto-tie-breaker=yes timing=", timing))
				u.bootLastNode(false)
				u.bootWithout("node1", 0)
				u.machine("node2").absent[controllerDaemon] = u.now + cibDelay + time.Second
				u.bootWithout("node2", cibDelay, cibDaemon, executorDaemon)
				u.runFor(time.Minute)
				u.endMaintenanceOnNode1()
				u.runFor(140 * time.Second)
			})
		}
	}
}

// This test checks that replacing node2's CIB does not make node2 forget that node3 has been absent since a cold start.
// An administrator ends maintenance mode on node1 while node1 is alone, and then restarts node1. Node2 starts during
// that restart, and its CIB still says that the cluster is in maintenance mode. Node2 later adopts node1's CIB, in
// which maintenance mode has ended.
func TestReplacingTheCIBDoesNotHideThatANodeNeverJoined(t *testing.T) {
	for name, restarts := range sampleMap(map[string]bool{"control": false, "node1 is restarted": true}) {
		for state, withStack := range sampleMap(map[string]bool{"has no stack": false, "is cut off": true}) {
			t.Run(name+"/node3 "+state, func(t *testing.T) {
				u := newUnseenStart(t, "nodes=3")
				u.bootLastNode(withStack)
				u.bootWithout("node1", 0)
				u.runFor(time.Minute)
				u.endMaintenanceOnNode1()
				if u.runFor(20 * time.Second); restarts {
					u.shutDown(Line{}.withArg("node", "node1").withArg("for", "1m"))
				}
				u.runFor(20 * time.Second)
				u.bootWithout("node2", 0)
				u.runFor(150 * time.Second)
			})
		}
	}
}

// playWithOutsideStart runs a scenario in which the service "db" is started on a node without the cluster's knowledge.
// That happens as soon as the trace contains the given text. The test fails if a checker finds a violation
// in the first five minutes.
func playWithOutsideStart(t *testing.T, node, when, text string, edits ...func(*world)) {
	t.Helper()
	s := parse(t, text)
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
			m.startByHand("db")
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
	for _, c := range sample([]struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	}) {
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
	for name, fault := range sampleMap(map[string]string{"control": "write", "controller restarts": "kill node=node3 daemon=crmd"}) {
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
	for name, step := range sampleMap(map[string]string{"control with a shutdown": "shutdown node=node2 for=40s", "fencing": "fence node=node2"}) {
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
	for _, c := range sample([]struct{ name, fencing, after string }{
		{"control with a power switch", "device", "2s"},
		{"control with a partition after the probes", "watchdog", "30s"},
		{"partition before the first plan", "watchdog", "2s"},
	}) {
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

// withClusterOption returns an edit that adds a cluster option to the initial configuration.
func withClusterOption(name, value string) func(*world) {
	return func(w *world) {
		set := document.ByID(w.nodes[0].disk.stored, "cluster_property_set", "cib-bootstrap-options")
		document.Add(set, "nvpair", "id", "option-"+name, "name", name, "value", value)
	}
}

// playWithoutWatchdogReset runs a scenario for five minutes, and fails the test if a watchdog resets a machine. The
// checkers alone would accept such a reset, because they treat every loss of quorum as a valid cause.
func playWithoutWatchdogReset(t *testing.T, text string, edits ...func(*world)) {
	t.Helper()
	s := parse(t, text)
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	for _, edit := range edits {
		edit(w)
	}
	w.begin()
	for w.failure == nil && !w.finished && w.now < 5*time.Minute {
		w.advance()
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	for line := range strings.Lines(trace.String()) {
		if strings.Contains(line, "goes down: its watchdog expired") {
			t.Errorf("an idle, healthy node was reset: %s", strings.TrimSpace(line))
		}
	}
}

// This test checks that a node does not count as probed while only some instances of a unique clone have a result. The
// init system of node3 starts the instance db:1, and node3 is cut off after the probe of db:0.
func TestWatchdogResetsMemberWithUnprobedCloneInstance(t *testing.T) {
	for name, after := range sampleMap(map[string]string{
		"control before both probes": "3s", "control after both probes": "45s", "between the probes": "20s",
	}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 fencing=watchdog node-action-limit=1
resource name=db kind=unique monitor=18s stop=3s
power-off node=all for=2s healed=yes
write after=2100ms
partition node=node3 for=2m after=` + after)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(s, nil)
			w.begin()
			m, started := w.machine("node3"), false
			for ; w.failure == nil && !w.finished && w.now < 5*time.Minute; w.advance() {
				if !started && m.boots == 2 {
					started = true
					m.startByHand("db:1")
				}
			}
			if !started || w.failure != nil {
				t.Errorf("the instance was started: %t; failure: %v", started, w.failure)
			}
		})
	}
}

// This test checks that watchdog fencing does not spare a member that has not been probed for a new resource. The
// service "db" already runs on node3 when the administrator adds it to the configuration. Node3 is cut off during
// the probe.
func TestWatchdogResetsMemberThatHasNotProbedNewResource(t *testing.T) {
	for _, c := range sample([]struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=3 fencing=`+c.fencing+`
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes
write after=59s
partition node=node3 for=2m after=`+c.after)
		})
	}
}

// This test checks that a restart of the controller does not cancel a pending reset. As in
// TestIdleNodeIsNotFalselyFencedAfterFencingEndedQuorum, a fencing ends the quorum while db is unmanaged and runs on
// node3. The controller of node3 then restarts before the watchdog has fired.
func TestRestartedControllerRemembersFencedRival(t *testing.T) {
	for name, fault := range sampleMap(map[string]string{"control": "write", "controller restarts": "kill node=node3 daemon=crmd"}) {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP shutdown node=node1", `cluster nodes=3 boot-time=40s
resource name=db prefer=node1
disable resource=db for=20s healed=yes
unmanage resource=db for=3m after=5s
shutdown node=node1 for=50s after=20s
fence node=node2 after=10s
`+fault+` after=4s
partition node=node3 for=10m after=26s
break-device for=10m after=1ms`, withClusterOption("stonith-watchdog-timeout", "10s"))
		})
	}
}

// This test checks that the end of an earlier transition does not count as the first probe of a new resource. The service
// "db" already runs on node3 when the administrator adds it, a few milliseconds after another change. The DC announces that
// it is idle before it has seen db, but node3 receives that announcement after it has seen db. Node3 is then cut off
// during its probe, and must be reset before db starts elsewhere.
func TestEarlierIdleAnnouncementDoesNotEndFirstProbe(t *testing.T) {
	const scenario = `cluster nodes=3 fencing=%s
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes
write after=%dms
partition node=node3 for=2m after=3s`
	for _, c := range sample([]struct {
		name, fencing string
		earliest      int // the earliest time of the other change, in milliseconds after the deletion
	}{
		{"control with a power switch", "device", 59988},
		{"control with a second between the changes", "watchdog", 59000},
		{"changes in quick succession", "watchdog", 59988},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, offset := range sampleTimings(12) {
				playWithOutsideStart(t, "node3", "STEP write", fmt.Sprintf(scenario, c.fencing, c.earliest+offset))
			}
		})
	}
}

// This test is like TestEarlierIdleAnnouncementDoesNotEndFirstProbe, but the DC learns of the new resource late because
// its cibd pauses briefly.
func TestIdleAnnouncementOfLaggingDCDoesNotEndFirstProbe(t *testing.T) {
	for name, fault := range sampleMap(map[string]string{"control": "write", "cibd pauses": "hang node=dc daemon=cibd for=1500ms"}) {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=3 fencing=watchdog compute-time=1s
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes via=node3
write after=59500ms
`+fault+` after=300ms
partition node=node3 for=2m after=5s`)
		})
	}
}

// This test checks that a first probe is protected even if it was turned off at first. The service "db" runs on node3
// outside the cluster, and is configured as stopped with resource-discovery=never on that node. The administrator turns
// the probe on and enables db. Node3 is cut off during its first probe of db, and must be reset before db starts elsewhere.
func TestWatchdogResetsMemberWhoseFirstProbeWasTurnedOnLater(t *testing.T) {
	for _, c := range sample([]struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 fencing=` + c.fencing + `
resource name=db prefer=node1 monitor=18s stop=3s
disable resource=db for=61s healed=yes
write after=60s
partition node=node3 for=2m after=` + c.after)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(s, nil)
			document.Add(document.Section(w.nodes[0].disk.stored, "constraints"), "rsc_location", "id", "db-on-node3",
				"rsc", "db", "node", "node3", "score", "0", "resource-discovery", "never")
			w.begin()
			started := false
			for ; w.failure == nil && !w.finished && w.now < 5*time.Minute; w.advance() {
				if !started && w.ledger.last == 2 { // The second write is the step "write".
					started = true
					w.machine("node3").startByHand("db")
					w.configure(Line{}, "", `<constraints><rsc_location id="db-on-node3" resource-discovery="always"/></constraints>`)
				}
			}
			if !started || w.failure != nil {
				t.Errorf("the service was started: %t; failure: %v", started, w.failure)
			}
		})
	}
}

// withWatchdogTimeout changes stonith-watchdog-timeout in a cluster that uses watchdog fencing.
func withWatchdogTimeout(timeout string) func(*world) {
	return func(w *world) {
		for pair := range document.All(w.nodes[0].disk.stored, "nvpair") {
			if document.Get(pair, "name") == "stonith-watchdog-timeout" {
				pair.CreateAttr("value", timeout)
			}
		}
	}
}

// This test checks that a member feeds its watchdog again when the DC withdraws its fencing. A stop of db fails on
// node2, and an administrator cleans up the failure 2 s later. The watchdog has 28 s left at that time, and node2 also
// runs the healthy service web. In the control case, a power switch with a delay of 30 s takes the watchdog's place.
func TestCleanupCancelsWatchdogFencingOfMember(t *testing.T) {
	for name, cluster := range sampleMap(map[string]string{
		"control with a delayed power switch": "cluster nodes=3\ndevice kind=switch delay=30s",
		"watchdog":                            "cluster nodes=3 fencing=watchdog",
	}) {
		t.Run(name, func(t *testing.T) {
			playWithoutWatchdogReset(t, cluster+`
resource name=db prefer=node2
resource name=web prefer=node2
fail-action resource=db action=stop how=error healed=yes
disable resource=db for=10m
cleanup resource=db after=2s`, withWatchdogTimeout("60s"))
		})
	}
}

// This test checks that the guarantees hold with watchdog fencing if a node joins with an empty CIB. The node's
// controller dies before it has armed the watchdog.
func TestWatchdogFencingIsSafeIfNodeJoinsWithEmptyCIB(t *testing.T) {
	v := variant{text: loadScenario(t, "controller-dies-before-it-arms-the-watchdog").String()}
	for _, timing := range sampleRange(1, 12, 1) {
		if _, failure := v.play(t, timing); failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
	}
}
