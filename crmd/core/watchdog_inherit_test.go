// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a restarted controller disarms the watchdog if watchdog fencing was disabled during the
// restart. The previous controller armed the watchdog. The new controller must also not arm it again later.
func TestRestartedControllerDisarmsUnneededWatchdog(t *testing.T) {
	parallel(t)
	for name, meanwhile := range namedVariants(t, map[string]func(c *cluster, n *simNode){
		"control":            func(*cluster, *simNode) {},
		"the status is lost": func(c *cluster, _ *simNode) { c.dc().eraseStatus() },
		"the executor restarts too": func(c *cluster, n *simNode) {
			n.noWatchdog = true // Every attempt to feed the watchdog fails.
			c.after(2*time.Second, func() { n.noWatchdog = false })
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			dc := c.dc()
			n := c.nodes[(dc.i+1)%3]
			c.prefer(n)
			c.killCRM(n.i, time.Second)
			meanwhile(c, n)
			dc.changeOption("stonith-watchdog-timeout", "0")
			c.runFor(30 * time.Second)
			feeds := n.feeds
			dc.changeOption("batch-limit", "7")
			if c.runFor(30 * time.Second); c.resets > 0 || n.feeds != feeds {
				c.fatalf("%d resets, and %d feeds after the watchdog was disarmed", c.resets, n.feeds-feeds)
			}
		})
	}
}

// This test checks that a node disarms its watchdog even if the node does not know that the watchdog is armed. Each
// request to feed the watchdog reaches the device, but the answer comes too late.
func TestWatchdogIsDisarmedAfterUnansweredFeeds(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.dc().changeOption("stonith-watchdog-timeout", "0")
	c.runFor(30 * time.Second)
	c.nodes[2].slowWatchdog = true
	for _, timeout := range []string{"10s", "0"} {
		c.dc().changeOption("stonith-watchdog-timeout", timeout)
		if c.runFor(30 * time.Second); c.resets > 0 {
			c.fatalf("a node was reset with stonith-watchdog-timeout=%s", timeout)
		}
	}
}
