// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node with an outdated CIB does not assume that a fencing target will reset itself. Node3
// shuts down in maintenance mode, and records in the CIB that it will not reset itself. Another node, which could
// run the fence device, does not see this record because its CIB daemon is dead or hung. Node3 must not count as
// fenced. The simulation also fails the test if r0 runs on two nodes.
func TestNodeWithAnOutdatedCIBDoesNotAssumeTheTargetWillSelfFence(t *testing.T) {
	parallel(t)
	for name, dies := range namedVariants(t, map[string]bool{"dies": true, "hangs": false}) {
		t.Run(name, func(t *testing.T) {
			forEachMethod(t, func(c *cluster) {
				runner := c.nodes[0]
				if runner == c.dc() {
					runner = c.nodes[1]
				}
				if runner.sbd.watcher != "" {
					c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="INFINITY"/>`)
				}
				c.pinToNode3()
				c.dc().changeOption("maintenance-mode", "true")
				c.runFor(5 * time.Second)
				if dies {
					runner.handleEvent(step.CIBLost{})
				}
				runner.last["cib"] = c.now + 17*time.Second
				c.requestShutdown(2)
				c.runFor(time.Second)
				c.split(map[int]int{2: 1})
				c.runFor(2 * time.Second)
				c.dc().changeOption("maintenance-mode", "false")
				c.runFor(13 * time.Second)
				if c.dc().core.view.Nodes.Get("3").IsFenced() {
					c.fatalf("node3 counts as fenced, although it no longer resets itself")
				}
			})
		})
	}
}
