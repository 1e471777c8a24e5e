// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// An administrator moves r0 to the last node in maintenance mode and reboots the other nodes, which then cannot reach
// that node. With an even number of nodes, quorum is lost before enough nodes for a quorum have left.
func TestSparedNodeIsNotFencedByWatchdogInClustersOfAnySize(t *testing.T) {
	for _, tt := range []struct {
		name   string
		size   int
		config string
	}{
		{"three nodes", 3, watchdogConfig()},
		{"five nodes", 5, watchdogConfig()},
		{"four nodes with a power switch", 4, fencedConfig()},
		{"four nodes", 4, watchdogConfig()},
	} {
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
