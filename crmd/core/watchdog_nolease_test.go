// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
)

// This test checks that watchdog fencing fails if the target has recorded no lease. The fencing must fail even
// if the target seems to have no controller. Without a lease, a controller feeds the watchdog as soon as it has read
// the CIB. The controller might crash repeatedly before it joins the process group. The other nodes then never see the
// controller, and yet the watchdog never fires.
func TestWatchdogFencingFailsIfTargetHasNoLease(t *testing.T) {
	parallel(t)
	c := newCluster(t, 31, 3, watchdogConfig())
	old := c.nodes[2]
	for i := range c.nodes {
		c.boot(i)
		c.runFor(5 * time.Second)
	}
	c.runFor(30 * time.Second)
	c.prefer(old)
	c.dropWrite = func(by *simNode, req cib.Request) bool {
		return by == old && (req.Section == "nodes" || strings.Contains(string(req.Data), fencing.WatchdogLease))
	}
	c.modify("status", `<node_state id="3" `+fencing.WatchdogLease+`="0"/>`)
	c.runFor(time.Second)

	c.killCRM(old.i, time.Hour)
	old.feeds++ // The short-lived controllers keep the watchdog from firing.
	c.split(map[int]int{old.i: 1})
	c.runFor(time.Second)
	c.heal()
	if c.runFor(3 * time.Minute); c.resets > 0 || c.runningOn("r0") != old.name {
		c.fatalf("after %d resets, r0 runs on %q, want %s", c.resets, c.runningOn("r0"), old.name)
	}
}
