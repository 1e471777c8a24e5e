// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The simulation's checker reports an error if r1 starts on another node while r1 is still running in the guest.
func TestRecoveryWaitsForADeletedGuestNodeToStop(t *testing.T) {
	parallel(t)
	erasures := map[string]func(c *cluster, inner *simNode){
		"refresh of a failed container": func(c *cluster, _ *simNode) {
			c.failingMonitors["vm"] = true
			c.waitFor("failure", time.Minute, func() bool { return c.countLogged("failcount for vm") > 0 })
			c.failingMonitors["vm"] = false
			c.startRefresh("")
		},
		"refresh of a disconnected guest": func(c *cluster, inner *simNode) {
			c.setClusterOption("maintenance-mode", "true")
			announceShutdown(inner)
			c.runFor(10 * time.Second)
			c.startRefresh("")
		},
		"refresh and executor restart": func(c *cluster, inner *simNode) {
			inner.far.host.restartExecutorInOrder()
			c.startRefresh("r1")
		},
	}
	for erasure, erase := range namedVariants(t, erasures) {
		for removal, xpath := range namedVariants(t, map[string]string{"container": "//primitive[@id='vm']", "connection": "//nvpair[@id='vm-n']"}) {
			t.Run(erasure+"/"+removal, func(t *testing.T) {
				c := withEditedRemotes(t)
				c.modify("constraints", `<rsc_location id="l1" score="0"/>`)
				c.slow["vm stop"], c.schedulerDelay = 10*time.Second, 500*time.Millisecond
				erase(c, c.remote("inner"))
				c.runFor(200 * time.Millisecond)
				c.deleteAndSettle(xpath)
				c.setClusterOption("maintenance-mode", "false")
				c.runFor(time.Minute)
				if on := c.runningOn("r1"); on == "" || on == "inner" || removal == "container" && c.runningOn("vm") != "" {
					c.fatalf("r1 runs on %q, and vm on %q", on, c.runningOn("vm"))
				}
			})
		}
	}
}

func TestUnprobedResourceIsStoppedWhenDeleted(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node1", "r1")).bootAndSettle()
	on := c.runningOn("r0")
	c.schedulerDelay = 500 * time.Millisecond
	c.startRefresh("r0")
	c.runFor(200 * time.Millisecond)
	c.deleteAndSettle("//primitive[@id='r0']")
	if c.countLogged(on+" stopped r0") != 1 {
		c.fatalf("r0 was not stopped")
	}
	c.checkHistoriesMatchCIB()
}

// This test checks that a refresh of a deleted resource makes the cluster leave the resource's service running. In
// maintenance mode, an administrator deletes r0 from the configuration and then refreshes r0. The service must
// keep running even after maintenance mode has ended.
func TestDeletedResourceKeepsRunningAfterRefresh(t *testing.T) {
	parallel(t)
	withAndWithout(t, "deletion before a probe", func(t *testing.T, refresh bool) {
		c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node1", "r1")).bootAndSettle()
		on := c.runningOn("r0")
		c.setClusterOption("maintenance-mode", "true")
		if c.schedulerDelay = 500 * time.Millisecond; refresh {
			c.startRefresh("r0")
			c.runFor(200 * time.Millisecond)
		}
		c.deleteAndSettle("//primitive[@id='r0']")
		c.startRefresh("r0")
		c.runFor(5 * time.Second)
		c.setClusterOption("maintenance-mode", "false")
		c.startRefresh("")
		c.runFor(5 * time.Second)
		for i, n := range c.nodes {
			c.killCRM(i, 100*time.Millisecond)
			n.restartExecutorInOrder()
			c.runFor(30 * time.Second)
		}
		if c.countLogged(on+" stopped r0") > 0 || len(c.fenced) > 0 {
			c.fatalf("r0 was stopped; fenced: %v", c.fenced)
		}
	})
}
