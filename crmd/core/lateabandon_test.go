// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the DC recovers the resources of a crashed node even if a second DC declares the node's fencing
// abandoned. The fencing cannot begin at once, because the fence agent is still running an earlier "on" action. During
// that wait, a third node is briefly isolated and becomes the DC of its own partition. This second DC announces that
// the fencing is abandoned. The announcement is delivered after the partitions have merged.
func TestFencingCompletesEvenIfAnIsolatedDCDeclaresItAbandoned(t *testing.T) {
	parallel(t)
	for ms := range variantsBelow(t, 5) {
		early := time.Duration(ms) * time.Millisecond
		c := newCluster(t, 1, 5, fencedConfig()).bootAndSettle()
		dc := c.dc()
		lost, isolated := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
		// Restart the controller of the node that will be isolated. With the shorter uptime, that controller will lose
		// the DC election after the merge.
		c.killCRM(isolated.i, 100*time.Millisecond)
		c.runFor(5 * time.Second)
		c.prefer(lost)
		c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
		c.runFor(5 * time.Second)
		c.deadDevice = "fence"
		dc.handleEvent(step.Fence{Token: 7777, Node: lost.name, Action: "on", Timeout: 20 * time.Second})
		c.runFor(time.Second)
		c.deadDevice = ""
		c.crash(lost.i)
		c.runFor(5 * time.Second)
		c.split(map[int]int{isolated.i: 1})
		for isolated.core.dc == nil {
			c.runFor(time.Millisecond)
		}
		c.runFor(5*time.Second - early)
		c.heal()
		c.awaitRecovery(5 * time.Minute)
	}
}
