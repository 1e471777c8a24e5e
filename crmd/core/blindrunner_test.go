// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// A node that is waiting to run a fence device must cancel the fencing if its messaging daemon dies. Without that
// daemon, the node would not notice if the target returned or the ring lost quorum.
func TestNodeCancelsDelayedFencingWhenItsMessagingDaemonDies(t *testing.T) {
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
