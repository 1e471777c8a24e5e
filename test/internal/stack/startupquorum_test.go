// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that nodes can shut down cleanly while the DC is waiting for another node to start. All nodes
// restart their cluster stacks in maintenance mode, and maintenance mode ends before node3 has started. While the
// DC is still waiting for node3, an administrator shuts down node1 and node2. Node1 must stop its resources and
// leave the cluster, and must not be fenced for lack of quorum.
func TestClusterShutdownDuringStartupCausesNoFencing(t *testing.T) {
	const both = "\nshutdown node=node2 after=1ms"
	for _, c := range []struct{ name, gap, steps string }{
		{"control in which node2 stays", "12s", "shutdown node=node1 after=16s"},
		{"control in which node3 has started", "2s", "shutdown node=node1 after=18s" + both},
		{"control after the wait", "12s", "shutdown node=node1 after=22s" + both},
		{"scenario", "12s", "shutdown node=node1 after=16s" + both},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace := playDCScenario(t, `cluster nodes=3 no-quorum-policy=suicide
resource name=db prefer=node1
resource name=web after=db prefer=node1
maintenance for=15s
cold-start orderly=yes after=2s gap=`+c.gap+"\n"+c.steps)
			_, after, _ := strings.Cut(trace, "STEP shutdown")
			before, _, hasStopped := strings.Cut(after, "node1 the stack has stopped")
			if !hasStopped || strings.Contains(before, "node1 goes down") {
				t.Errorf("node1 did not complete its shutdown:\n%.3000s", after)
			}
		})
	}
}
