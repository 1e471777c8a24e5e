// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a delayed fencing is canceled if the node that runs the fence device loses its messaging
// daemon during the delay. Without its messaging daemon, that node could not notice that the target has rejoined
// or that quorum has been lost.
func TestDelayedFencingIsCanceledWhenMessagingDaemonDies(t *testing.T) {
	parallel(t)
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
