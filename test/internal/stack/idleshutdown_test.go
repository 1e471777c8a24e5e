// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strings"
	"testing"
)

// expectCleanExit runs a scenario, and checks that a node completes its shutdown and is neither fenced nor reset.
func expectCleanExit(t *testing.T, node, text string) {
	t.Helper()
	trace := playDCScenario(t, text)
	bad := regexp.MustCompile(`.* ` + node + ` (crmd: exiting without completing the shutdown|goes down).*`)
	if lines := bad.FindAllString(trace, -1); lines != nil {
		t.Errorf("G3: %s is healthy and runs nothing, but its shutdown has failed:\n%s", node, strings.Join(lines, "\n"))
	}
}

// This test checks that a node is not fenced because a start on another node outlasts shutdown-escalation. The
// start stays within its timeout, and the node that shuts down has stopped all of its resources. Node1 is the DC.
func TestIdleNodeShutsDownCleanlyDuringLongStartElsewhere(t *testing.T) {
	const running = "resource name=db prefer=node2 start=25m\nshutdown after=30s for=1h node="
	for _, c := range []struct{ name, node, scenario string }{
		{"control with a node that is not the DC", "node3", "cluster nodes=3\n" + running + "node3"},
		{
			"control with a shorter start", "node1",
			"cluster nodes=3\nresource name=db prefer=node2 start=15m\nshutdown after=30s for=1h node=node1",
		},
		{
			"the DC hands over the resource", "node1",
			"cluster nodes=3\nresource name=db prefer=node1 start=25m\nshutdown healed=yes for=1h node=node1",
		},
		{"the DC never ran the resource", "node1", "cluster nodes=3\n" + running + "node1"},
		{"the DC has a watchdog", "node1", "cluster nodes=3 fencing=watchdog\n" + running + "node1"},
		{"the start uses up the batch limit", "node3", "cluster nodes=3 batch-limit=1\n" + running + "node3"},
	} {
		t.Run(c.name, func(t *testing.T) { expectCleanExit(t, c.node, c.scenario) })
	}
}

// This test checks that an idle DC can shut down while the fencing of another node keeps failing. Node2 has lost
// power, and the fence device is out of order for half an hour. Node1 is the DC. The remaining nodes keep quorum.
func TestIdleDCShutsDownCleanlyWhileFencingFails(t *testing.T) {
	for _, c := range []struct{ name, node, how string }{
		{"control with a node that is not the DC", "node3", "hangs"},
		{"the device refuses", "node1", "fails"},
		{"the device times out", "node1", "hangs"},
	} {
		t.Run(c.name, func(t *testing.T) {
			expectCleanExit(t, c.node, `cluster nodes=5
resource name=db prefer=node2
break-device for=30m how=`+c.how+`
power-off node=node2 for=40m after=1s
shutdown after=10s for=1h node=`+c.node)
		})
	}
}
