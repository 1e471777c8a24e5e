// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// The simulation fails these tests if a resource runs on two nodes.

// This test checks that an unfencing that starts late does not undo a later fencing. A node's controller stalls before
// it reads the command to unfence the node, so the fence agent starts late. The node is then isolated, and the agent
// restores the node's disk access shortly before its timeout. The other nodes must wait for the agent to finish before
// they fence the node.
func TestDelayedUnfencingCommandDoesNotUndoLaterFencing(t *testing.T) {
	parallel(t)
	for name, stall := range namedVariants(t, map[string]time.Duration{"control": 0, "stall": 9 * time.Second}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 3, "freeze")
			n := c.nodes[(c.dc().i+1)%3]
			c.prefer(n)
			c.fenceRuns, c.deadDevice = nil, "fence"
			n.delayRingInput(stall)
			c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "on"})
			c.waitFor("the agent", 20*time.Second, func() bool { return c.unfencings(n) > 0 })
			c.after(c.fenceRuns[0].Run.Timeout-time.Second, func() { c.setDiskCutOff(n.name, false) })
			c.deadDevice = ""
			c.split(map[int]int{n.i: 1})
			c.runFor(3 * time.Minute)
			if on := c.runningOn("r0"); on == "" || on == n.name {
				c.fatalf("r0 runs on %q", on)
			}
		})
	}
}
