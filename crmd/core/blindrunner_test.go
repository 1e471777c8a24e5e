// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a node cancels a fencing if its messaging daemon dies while the node is waiting for the
// fence device's delay to pass. Without its messaging daemon, the node would not notice if the target rejoined or
// if quorum were lost.
func TestMessagingDaemonCrashCancelsDelayedFencing(t *testing.T) {
	c := newCluster(t, 1, 5, fencedConfig()).bootAndSettle()
	c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
	dc := c.dc()
	runner, n := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.split(map[int]int{n.i: 1})
	c.runFor(5 * time.Second)
	c.killMessaging(runner.i, time.Hour) // This also heals the network partition.
	c.runFor(time.Minute)
	c.wantFencings(n.name, 0)
}
