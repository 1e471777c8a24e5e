// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
)

// An unseenStart describes a cold start after a power failure in maintenance mode. The last node boots without its stack,
// and runs the service. Node1 starts its whole stack and node2 only corosync, which gives them quorum. The maintenance ends
// a minute later.
type unseenStart struct {
	cluster   string
	cibdAfter time.Duration // when node2 starts its cibd and lrmd
	crmdLag   time.Duration // how much later its crmd starts
}

// The fencing of node4 waits only for the CIB to be current. It must not succeed before node4's record is retracted.
func TestWatchdogDoesNotFenceAnUnseenNodeWhenTheCIBBecomesCurrent(t *testing.T) {
	for name, after := range map[string]time.Duration{"control": 40 * time.Second, "after the maintenance": 2 * time.Minute} {
		for _, lag := range []time.Duration{300 * time.Millisecond, time.Second} {
			for timing := range 2 {
				t.Run(fmt.Sprintf("%s/lag %v timing %d", name, lag, timing), func(t *testing.T) {
					cluster := fmt.Sprintf("nodes=4 auto-tie-breaker=yes timing=%d", timing)
					unseenStart{cluster: cluster, cibdAfter: after + time.Duration(timing)*time.Second/3, crmdLag: lag}.play(t)
				})
			}
		}
	}
}

func (u unseenStart) play(t *testing.T) {
	t.Helper()
	s, err := Parse("cluster fencing=watchdog " + u.cluster + "\nresource name=web\nmaintenance")
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	runFor := func(d time.Duration) {
		for end := w.now + d; w.now < end && w.failure == nil; {
			w.advance()
		}
	}
	bootWithout := func(m *machine, d time.Duration, missing ...daemon) {
		for _, daemon := range missing {
			m.absent[daemon] = w.now + d
		}
		m.restorePower()
	}
	w.faultsUntil = time.Hour
	w.begin()
	runFor(time.Minute)
	w.cutPower(Line{}.withArg("node", "all").withArg("for", "1h"))
	runFor(10 * time.Second)

	w.logf(nil, "STEP the nodes boot")
	last := w.nodes[len(w.nodes)-1]
	bootWithout(last, time.Hour, messagingDaemon, cibDaemon, executorDaemon, controllerDaemon)
	last.services["web"] = &service{name: "web", spec: w.cfg.resource("web"), started: true, forgotten: true, startedAt: w.now}
	bootWithout(w.machine("node1"), 0)
	w.machine("node2").absent[controllerDaemon] = w.now + u.cibdAfter + u.crmdLag
	bootWithout(w.machine("node2"), u.cibdAfter, cibDaemon, executorDaemon)
	runFor(time.Minute)

	w.logf(nil, "STEP the maintenance ends")
	var x xmlText
	x.pair("option", "maintenance-mode", "false")
	w.configure(Line{}.withArg("via", "node1"), `<cluster_property_set id="cib-bootstrap-options">`+x.String()+`</cluster_property_set>`, "")
	runFor(140 * time.Second)

	if _, afterBoot, _ := strings.Cut(trace.String(), "STEP the nodes boot"); w.failure != nil {
		t.Errorf("%v\n%s", w.failure, fencingLines(afterBoot))
	}
}
