// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that a node without a watchdog can fence another node by waiting for that node's watchdog to
// expire. A node feeds no watchdog if it is missing from the host list of the fence_watchdog device.
func TestWatchdogFencingNeedsNoLocalWatchdog(t *testing.T) {
	parallel(t)
	for _, hosts := range variants(t, []string{"node1", "node2", "node3", "node1 node2", "node1 node3", "node2 node3"}) {
		t.Run(hosts, func(t *testing.T) {
			device := `<primitive id="watchdog" class="stonith" type="fence_watchdog"><instance_attributes id="w">
<nvpair id="w1" name="pcmk_host_list" value="` + hosts + `"/></instance_attributes></primitive>`
			c := armedCluster(t, withOption(fmt.Sprintf(head, "true", device), "stonith-watchdog-timeout", "10s"))
			c.crash(int(hosts[4] - '1'))
			c.waitFor("recovery", 20*time.Second, c.allRunning)
		})
	}
}

// This test checks that the controller disarms the watchdog if watchdog fencing is enabled and then immediately
// disabled. The second change arrives before the executor has confirmed that the watchdog is armed.
func TestWatchdogCanBeDisabledWhileBeingArmed(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 51, fencedConfig())
	n := c.nodes[2]
	n.last["feed"] = c.now + 900*time.Millisecond
	c.dc().changeOption("stonith-watchdog-timeout", "10s")
	c.waitFor("the first feed", time.Second, func() bool { return n.feeds > 0 })
	c.dc().changeOption("stonith-watchdog-timeout", "0")
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("%d resets", c.resets)
	}
}
