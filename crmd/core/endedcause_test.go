// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a node cancels its own fencing if quorum returns in time. With no-quorum-policy=suicide,
// the node begins to fence itself when it loses quorum. The other nodes then return during the fence device's
// delay.
func TestRegainedQuorumCancelsDelayedSelfFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, withOption(fencedConfig(), "no-quorum-policy", "suicide")).bootAndSettle()
	c.configure("resources", deviceParameter("pcmk_delay_base", "30s"))
	survivor := c.dc()
	c.crash((survivor.i + 1) % 3)
	c.crash((survivor.i + 2) % 3)
	c.runFor(10 * time.Second)
	for i := range c.nodes {
		c.powerOn(i)
	}
	c.runFor(30 * time.Second)
	c.wantFencings(survivor.name, 0)
}

// This test checks that a fencing is not retried once its cause has ended. A node is lost, and the fence device
// hangs. Meanwhile the node returns and then shuts down cleanly, so there is no reason left to fence it.
func TestFencingIsNotRetriedAfterTargetShutsDownCleanly(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 5, fencedConfig()).bootAndSettle()
	dc := c.dc()
	runner, n := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.deadDevice = "fence"
	c.split(map[int]int{n.i: 1})
	c.runFor(5 * time.Second)
	c.deadDevice = ""
	c.heal()
	c.runFor(5 * time.Second)
	c.killCRM(dc.i, 100*time.Millisecond)
	c.runFor(5 * time.Second)
	n.shutDown()
	c.waitFor("shutdown", 2*time.Minute, n.hasLeft)
	c.runFor(3 * time.Minute)
	c.wantFencings(n.name, 0)
}
