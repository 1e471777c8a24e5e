// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a shutdown respects ordering constraints while the DC is waiting for a node to start. All
// nodes restart their cluster stacks in maintenance mode, so "db" keeps running on node1, and the dependent
// resource "web" keeps running on node2. Maintenance mode ends once node1 and node2 have joined and have quorum.
// When node1 then shuts down, "web" must stop before "db", even if the DC is still waiting for node3.
func TestShutdownRespectsOrderingDuringClusterStartup(t *testing.T) {
	for _, c := range []struct{ name, gap, shutdown string }{
		{"control in which node3 has started earlier", "2s", "14s"},
		{"control with a shutdown after the wait", "8s", "25s"},
		{"shutdown during the wait", "8s", "14s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			playDCScenario(t, `cluster nodes=3
resource name=db prefer=node1
resource name=web after=db prefer=node2 stop=5s
maintenance for=13s
cold-start orderly=yes after=2s gap=`+c.gap+`
shutdown node=node1 after=`+c.shutdown)
		})
	}
}

// This test checks that a shutdown respects ordering constraints after the controllers of both nodes have crashed.
// Node1 begins to shut down before the controller on node2 has restarted. That controller returns within the grace
// period for a restart, so "web" must still stop on node2 before "db" stops on node1.
func TestShutdownRespectsOrderingAfterAllControllersRestart(t *testing.T) {
	for _, c := range []struct{ name, fault string }{
		{"control in which only node2 restarts", "write"},
		{"both controllers restart", "kill node=node1 daemon=crmd"},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace := playDCScenario(t, `cluster nodes=2
resource name=db prefer=node1
resource name=web after=db prefer=node2 stop=5s
`+c.fault+`
kill node=node2 daemon=crmd for=2s after=1ms
shutdown node=node1 after=1s`)
			db := firstTraceTime(t, trace, "node1 agent: stop of db begins")
			web := firstTraceTime(t, trace, "node2 result of web stop/0s")
			if db < web {
				t.Errorf("G1: the stop of db began at %.3f s, but web ran until %.3f s", db, web)
			}
		})
	}
}
