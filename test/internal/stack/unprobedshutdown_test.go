// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"testing"
)

// This test checks that a node does not count as cleanly stopped before it has been probed. After a power failure,
// the init system of node2 starts the service "db" at boot. Node2 joins, and its stack is stopped while the DC is
// still waiting for the last node. The service must not start elsewhere until it has stopped on node2, or node2 has
// been fenced.
func TestShutdownBeforeFirstPlanDoesNotDuplicateService(t *testing.T) {
	for _, c := range []struct{ name, after string }{
		{"control with a shutdown after the probes", "40s"},
		{"shutdown before the first plan", "8s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=4
resource name=db prefer=node1
power-off node=node4 for=15s
power-off node=node1,node2,node3 for=2s after=1ms
shutdown node=node2 for=5m after=` + c.after)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			w.begin()
			node2 := w.machine("node2")
			firstBoot := node2.boots
			for started := false; w.failure == nil && !w.finished; w.advance() {
				if !started && node2.on && node2.boots > firstBoot {
					started = true
					node2.services["db"] = &service{name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now}
				}
			}
			if w.failure != nil {
				t.Errorf("%v\n%s", w.failure, stepsAndActions(trace.String()))
			}
		})
	}
}
