// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// restartStacks restarts the stacks of the nodes one after another, which clears their histories.
func (c *cluster) restartStacks(nodes ...*simNode) {
	for _, n := range nodes {
		n.shutDown()
		c.waitFor("shutdown", time.Minute, n.hasLeft)
		c.runFor(5 * time.Second)
		n.lrm.restartCleanly()
		n.startCRM()
		c.runFor(30 * time.Second)
	}
}

// The simulation's checker reports an error if r1 starts on another node while r1 is still running in the guest.
func TestGuestDeletionInMaintenanceCausesNoDuplicateStart(t *testing.T) {
	parallel(t)
	for name, upkeep := range namedVariants(t, map[string]func(c *cluster, guest *simNode){
		"nothing else happens": func(*cluster, *simNode) {},
		"all stacks restart":   func(c *cluster, _ *simNode) { c.restartStacks(c.nodes...) },
		"the host's stack restarts before a refresh": func(c *cluster, guest *simNode) {
			c.restartStacks(guest.far.host)
			c.cleanUp(crmd.CleanupRequest{})
		},
		"the remote daemon restarts before a refresh": func(c *cluster, guest *simNode) {
			c.restartRemoteDaemon(guest)
			c.runFor(5 * time.Second)
			c.cleanUp(crmd.CleanupRequest{})
		},
	}) {
		for part, xpath := range namedVariants(t, map[string]string{"container": "//primitive[@id='vm']", "name": "//nvpair[@id='vm-n']"}) {
			t.Run(name+" without its "+part, func(t *testing.T) {
				c := withEditedRemotes(t)
				c.slow["vm stop"] = 10 * time.Second
				c.setClusterOption("maintenance-mode", "true")
				c.runFor(5 * time.Second)
				c.deleteAndSettle(xpath)
				upkeep(c, c.remote("inner"))
				c.runFor(30 * time.Second)
				c.setClusterOption("maintenance-mode", "false")
				c.runFor(2 * time.Minute)
				if !c.isIdle() || !c.allRunning() || c.runningOn("r1") == "inner" || len(c.fenced) > 0 {
					c.fatalf("r1 runs on %q; fenced: %v", c.runningOn("r1"), c.fenced)
				}
			})
		}
	}
}
