// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a node respects order constraints during its shutdown, even if the cluster briefly has no DC.
// Node1 shuts down, and must not stop r0 until r1 has stopped on node2. A node normally stops its resources by itself
// if it has no DC five seconds after its shutdown request. The test kills the DC's controller so that the election is
// in progress at exactly that moment. In the subtest "control", the controller is killed slightly earlier, so the
// election is over by then.
func TestShutdownDuringElectionHonorsOrderAcrossNodes(t *testing.T) {
	parallel(t)
	for name, after := range namedVariants(t, map[string]time.Duration{"control": 4900 * time.Millisecond, "election at 5s": 4996 * time.Millisecond}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(r0OnNode1(), "</constraints>", `<rsc_order id="o9" first="r0" then="r1"/></constraints>`, 1)
			c := newCluster(t, 2, 3, config).bootAndSettle()
			c.runFor(time.Second)
			dc := c.dc()
			c.slow["r1 stop"], c.slow["r0 stop"] = 15*time.Second, time.Second
			c.nodes[0].shutDown()
			c.runFor(after)
			c.killCRM(dc.i, 100*time.Millisecond)
			c.awaitAgent(c.nodes[0], "r0", "stop", time.Minute)
			if c.nodes[1].lrm.active["r1"] {
				t.Fatalf("r0 stops on node1 while r1 is active on node2")
			}
		})
	}
}
