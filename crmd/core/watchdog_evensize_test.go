// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a node counts as fenced only if its watchdog has really reset the node. The test covers
// several cluster sizes.
//
// In maintenance mode, an administrator moves r0 by hand to the node with the highest number. The administrator
// then shuts down all other nodes and boots them again, but they cannot reach the node that runs r0. An even
// cluster size is the difficult case: a four-node cluster loses quorum once two nodes have left, but it takes
// three nodes to form a new quorum. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogFencingIsSafeAfterAManualMoveInClustersOfAnySize(t *testing.T) {
	parallel(t)
	for _, tt := range variants(t, []struct {
		name   string
		size   int
		config string
	}{
		{"three nodes", 3, watchdogConfig()},
		{"five nodes", 5, watchdogConfig()},
		{"four nodes with a power switch", 4, fencedConfig()},
		{"four nodes", 4, watchdogConfig()},
	}) {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t, 31, tt.size, tt.config).bootAndSettle()
			for _, r := range all {
				c.modify("constraints", `<rsc_location id="home-`+r+`" rsc="`+r+`" node="node1" score="1000"/>`)
			}
			c.runFor(15 * time.Second)
			last := tt.size - 1
			c.enterMaintenance()
			c.moveByHand("r0", c.nodes[0], c.nodes[last])
			for i := range last {
				c.stopAndPowerOff(i)
			}
			c.keepConfigurationOf(c.nodes[last-1])
			c.part = map[int]int{last: 9}
			for i := range last {
				c.boot(i)
			}
			c.runFor(2 * time.Minute)
			c.refreshAndEndMaintenance()
		})
	}
}
