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

// A staggeredStart describes a cold start after a power failure in maintenance mode. Node3 boots outside the cluster, and
// runs the service. Node1 starts its stack alone, and the administrator ends the maintenance there. Node2 then starts its
// stack, still in maintenance mode.
type staggeredStart struct {
	timing      int
	isIsolated  bool // node3 starts its stack, but is cut off; otherwise it starts no stack
	node1Pauses bool // node1 is shut down before node2 starts, and returns afterward
}

// A majority of the nodes have started their stacks in maintenance mode, so node3 must not count as fenced. Node2 must
// remember that it has not seen node3, although the CIB of node1 replaces its own.
func TestUnseenNodeIsRememberedIfTheWinningCIBHasEndedTheMaintenance(t *testing.T) {
	for name, pauses := range map[string]bool{"control": false, "node1 is restarted": true} {
		for state, isIsolated := range map[string]bool{"has no stack": false, "is cut off": true} {
			for timing := range 2 {
				t.Run(fmt.Sprintf("%s/node3 %s/timing %d", name, state, timing), staggeredStart{timing, isIsolated, pauses}.play)
			}
		}
	}
}

func (u staggeredStart) play(t *testing.T) {
	s, err := Parse(fmt.Sprintf("cluster fencing=watchdog timing=%d\nresource name=web\nmaintenance", u.timing))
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
	w.faultsUntil = time.Hour
	w.begin()
	runFor(time.Minute)
	w.cutPower(Line{}.withArg("node", "all").withArg("for", "1h"))
	runFor(10 * time.Second)

	w.logf(nil, "STEP the nodes boot")
	last := w.machine("node3")
	if u.isIsolated {
		w.partition(Line{}.withArg("node", "node3").withArg("for", "1h"))
	} else {
		for _, d := range []daemon{messagingDaemon, cibDaemon, executorDaemon, controllerDaemon} {
			last.absent[d] = w.now + time.Hour
		}
	}
	last.restorePower()
	last.services["web"] = &service{name: "web", spec: w.cfg.resource("web"), started: true, forgotten: true, startedAt: w.now}
	w.machine("node1").restorePower()
	runFor(time.Minute)

	w.logf(nil, "STEP the maintenance ends")
	var x xmlText
	x.pair("option", "maintenance-mode", "false")
	w.configure(Line{}.withArg("via", "node1"), `<cluster_property_set id="cib-bootstrap-options">`+x.String()+`</cluster_property_set>`, "")
	runFor(20 * time.Second)
	if u.node1Pauses {
		w.shutDown(Line{}.withArg("node", "node1").withArg("for", "1m"))
	}
	runFor(20 * time.Second)
	w.machine("node2").restorePower()
	runFor(150 * time.Second)

	if _, afterBoot, _ := strings.Cut(trace.String(), "STEP the nodes boot"); w.failure != nil {
		t.Errorf("%v\n%s", w.failure, fencingLines(afterBoot))
	}
}
