// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a failed stop causes fencing even if the result arrives during a scheduler run. The
// controller of node1 restarts while node1 is stopping r0. The stop fails during the scheduler run that follows,
// while the previous transition is still waiting for an unrelated start. Node1 must be fenced before r0 starts
// elsewhere.
func TestFailedStopDuringSchedulerRunCausesFencing(t *testing.T) {
	parallel(t)
	withControl(t, "the stop fails during the scheduler run", func(t *testing.T, during bool) {
		c := newCluster(t, 1, 3, preferNode(preferNode(fencedConfig(), "node1", "r0"), "node2", "r1")).bootAndSettle()
		c.slow["r0 stop"], c.slow["r1 start"], c.failures["r0 stop node1"] = 5*time.Second, 15*time.Second, 1
		c.modify("constraints", `<rsc_location id="move1" rsc="r1" node="node3" score="1000"/>
<rsc_location id="move0" rsc="r0" node="node2" score="1000"/>`)
		c.awaitAgent(c.nodes[0], "r0", "stop", time.Second)
		clear(c.failures) // Only the stop that is already in progress fails.
		c.schedulerDelay = 300 * time.Millisecond
		c.runFor(4 * time.Second)
		if during {
			c.runFor(700 * time.Millisecond)
		}
		c.killCRM(0, 100*time.Millisecond)
		c.waitFor("the start on node2", time.Minute, func() bool { return c.runningOn("r0") == "node2" })
		if c.fenced["node1"] == 0 {
			t.Error("r0 starts on node2 although its stop has failed on node1, which was not fenced")
		}
		c.runFor(10 * time.Minute)
		if c.fenced["node1"] == 0 {
			t.Errorf("node1 is not fenced after ten minutes, and its fail count is %q", c.attrOf("node1", "fail-count-r0#stop_0"))
		}
	})
}
