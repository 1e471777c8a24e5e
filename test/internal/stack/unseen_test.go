// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"testing"
	"time"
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
	s, err := Parse("cluster fencing=watchdog " + settings + "\nresource name=web\nmaintenance")
	if err != nil {
		t.Fatal(err)
	}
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
	last.services["web"] = &service{name: "web", spec: u.cfg.resource("web"), started: true, forgotten: true, startedAt: u.now}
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
	for name, cibDelay := range map[string]time.Duration{"control": 40 * time.Second, "after the maintenance": 2 * time.Minute} {
		for timing := range 2 {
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
	for name, restarts := range map[string]bool{"control": false, "node1 is restarted": true} {
		for state, withStack := range map[string]bool{"has no stack": false, "is cut off": true} {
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
