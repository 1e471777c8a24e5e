// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// The simulation's checker fails these tests if a resource is started or promoted on a second node.

func TestDisconnectedRemoteNodeIsNotAssumedIdleAfterRefresh(t *testing.T) {
	parallel(t)
	withControl(t, "it leaves before the probe", func(t *testing.T, early bool) {
		c := withEditedRemotes(t)
		c.setClusterOption("maintenance-mode", "true")
		c.schedulerDelay = 500 * time.Millisecond
		c.cleanUp(crmd.CleanupRequest{Resource: "r0"})
		if c.runFor(200 * time.Millisecond); !early {
			c.runFor(5 * time.Second)
		}
		announceShutdown(c.remote("far"))
		c.runFor(time.Minute)
		c.setClusterOption("maintenance-mode", "false")
		c.waitFor("rest", time.Minute, c.isPlacedOnRemotes)
	})
}

// This test checks that the cluster fences an unreachable remote node when maintenance mode ends, even after a
// refresh. In maintenance mode, an administrator refreshes r0, and the remote node that runs r0 disconnects
// immediately afterward. The node is still unreachable when maintenance mode ends.
func TestAbsentRemoteNodeIsFencedAfterRefresh(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	far := c.remote("far")
	c.setClusterOption("maintenance-mode", "true")
	c.schedulerDelay = 500 * time.Millisecond
	c.cleanUp(crmd.CleanupRequest{Resource: "r0"})
	c.runFor(200 * time.Millisecond)
	announceShutdown(far)
	c.runFor(10 * time.Second)
	c.cutRemote(far, time.Hour)
	c.setClusterOption("maintenance-mode", "false")
	c.waitFor("r0 elsewhere", 10*time.Minute, func() bool { return !far.up && c.allRunning() })
}

// This test checks that the cluster finds the running resources of a remote or guest node after a reconnection,
// even with resource-discovery=never. The node disconnects in maintenance mode, which erases its operation history
// but leaves its resources running.
func TestRemoteResourcesAreFoundOnReconnectEvenIfDiscoveryIsDisabled(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		withControl(t, "resource-discovery=never on "+name, func(t *testing.T, never bool) {
			c := withEditedRemotes(t)
			if never {
				c.modify("constraints", `<rsc_location id="l0" resource-discovery="never"/><rsc_location id="l1" resource-discovery="never"/>`)
			}
			c.setClusterOption("maintenance-mode", "true")
			announceShutdown(c.remote(name))
			c.runFor(10 * time.Second)
			c.modify("constraints", `<rsc_location id="l0" score="-1000"/><rsc_location id="l1" score="-1000"/>`)
			c.slow["r0 stop"], c.slow["r1 stop"] = time.Second, time.Second
			c.setClusterOption("maintenance-mode", "false")
			if c.runFor(time.Minute); !c.allRunning() || c.runningOn("r0") == "far" || c.runningOn("r1") == "inner" {
				c.fatalf("r0 runs on %q and r1 on %q", c.runningOn("r0"), c.runningOn("r1"))
			}
		})
	}
}
