// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// The simulation fails these tests if a resource runs on two nodes.

// This test checks that a minority partition with no-quorum-policy=freeze does not move a resource to a node that
// has just booted. Node4 runs r0 and is separated from the majority. Node5 then boots and joins node4's partition.
// The majority still believes that node5 is shut down, so it fences only node4, with a delayed SBD poison pill. If
// r0 had moved to node5, r0 would still be running after the fencing of node4.
func TestFreezePolicyPreventsMoveToNewlyBootedNode(t *testing.T) {
	parallel(t)
	for name, boots := range namedVariants(t, map[string]bool{"control": false, "node boots": true}) {
		t.Run(name, func(t *testing.T) {
			config := withOption(fencedConfig(), "no-quorum-policy", "freeze")
			c := newCluster(t, 21, 5, strings.Replace(config, "fence_sim", "fence_sbd", 1))
			for i, n := range c.nodes {
				n.sbd.watcher = "lrmd"
				c.boot(i)
			}
			c.runFor(time.Minute)
			c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
			c.prefer(c.nodes[3])
			c.modify("constraints", `<rsc_location id="home" rsc="r0" node="node5" score="5000"/>`)
			c.runFor(5 * time.Second)
			c.requestShutdown(4)
			c.runFor(10 * time.Second)
			c.crash(4)
			c.runFor(10 * time.Second)
			if on := c.runningOn("r0"); on != "node4" {
				c.fatalf("setup: r0 runs on %q", on)
			}
			c.split(map[int]int{3: 1, 4: 1})
			c.runFor(3 * time.Second)
			if boots {
				c.boot(4)
			}
			if c.runFor(10 * time.Second); c.runningOn("r0") != "node4" {
				c.fatalf("the minority has moved or stopped r0, which runs on %q", c.runningOn("r0"))
			}
			c.runFor(2 * time.Minute)
			if c.runningOn("r0") == "" {
				c.fatalf("r0 is not recovered")
			}
		})
	}
}
