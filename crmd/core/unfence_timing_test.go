// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestResourceMovesOnlyAfterDestinationIsUnfenced(t *testing.T) {
	parallel(t)
	c, n := diskClusterWithoutNode3(t)
	c.prefer(n)
	host := c.runningOn("r0")
	c.deadDevice = "fence"
	c.boot(n.i)
	c.runFor(2 * time.Minute)
	if got := c.runningOn("r0"); got != host {
		c.fatalf("r0 runs on %q, want %q", got, host)
	}
	c.deadDevice = ""
	c.waitFor("the move", 5*time.Minute, func() bool { return c.runningOn("r0") == n.name })
}

// This test checks that a node is unfenced again after a quick reboot. The node returns before the DC has deleted
// the attributes that record the node's previous unfencing.
func TestNodeIsUnfencedAfterQuickReboot(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_status", 1)).bootAndSettle()
	n := c.nodes[(c.dc().i+1)%3]
	n.shutDown()
	c.waitFor("shutdown", time.Minute, n.hasLeft)
	c.crash(n.i)
	c.runFor(1200 * time.Millisecond)
	c.fenceRuns = nil
	c.boot(n.i)
	c.runFor(time.Minute)
	if got := c.unfencings(n); got != 1 {
		c.fatalf("%s was unfenced %d times, want once", n.name, got)
	}
}

func TestReenablingAnEditedFenceDeviceTriggersUnfencing(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	setRole := func(role string) {
		c.modify("resources", `<primitive id="fence"><meta_attributes id="role">
<nvpair id="role1" name="target-role" value="`+role+`"/></meta_attributes></primitive>`)
		c.runFor(20 * time.Second)
	}
	setRole("Stopped")
	c.fenceRuns = nil
	c.dc().changeDevice()
	c.runFor(20 * time.Second)
	if c.runningOn("r0") == "" {
		c.fatalf("r0 has stopped for a device that cannot unfence")
	}
	setRole("Started")
	for _, n := range c.nodes {
		c.wantRuns(n, "fence on by itself")
	}
}
