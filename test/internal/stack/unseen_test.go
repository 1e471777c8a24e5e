// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"testing"
	"time"
)

// An unseenStart is a cold start after a power failure in maintenance mode. The last node boots outside the cluster and
// runs the service, so its watchdog must not count as a fencing. The simulation fails if the service runs twice.
type unseenStart struct {
	*world
	t     *testing.T
	trace bytes.Buffer
}

// newUnseenStart returns a cluster with the given settings, whose nodes have all lost power.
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

// bootLastNode boots the last node and starts the service there by hand. If the node starts its stack, it is cut off.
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

// Node1 starts its whole stack and node2 only corosync, which gives them quorum. After the maintenance, the fencing of
// node4 waits only for the CIB to be current. It must not succeed before node4's record is retracted.
func TestWatchdogDoesNotFenceAnUnseenNodeWhenTheCIBBecomesCurrent(t *testing.T) {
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

// The maintenance is ended on node1 while it is alone, and node1 is then restarted. Node2 starts meanwhile, still in
// maintenance mode. It must remember that it has not seen node3, although the CIB of node1 replaces its own.
func TestUnseenNodeIsRememberedIfTheWinningCIBHasEndedTheMaintenance(t *testing.T) {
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
