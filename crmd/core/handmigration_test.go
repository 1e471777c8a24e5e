// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// This test checks that a guest and its resources keep running after the guest has been migrated by hand. In
// maintenance mode, an administrator migrates the guest's virtual machine and refreshes the resources. The guest
// stays connected throughout, and must not be restarted when maintenance mode ends.
func TestGuestSurvivesManualMigrationInMaintenanceMode(t *testing.T) {
	parallel(t)
	for _, probe := range variants(t, []time.Duration{0, 5 * time.Second}) {
		withControl(t, "a migration, and probes of "+probe.String(), func(t *testing.T, migrates bool) {
			c := withEditedRemotes(t, `<nvpair id="vm-n"`, vmMigrates)
			inner := c.remote("inner")
			c.setClusterOption("maintenance-mode", "true")
			if c.runFor(5 * time.Second); migrates {
				source := inner.far.host
				inner.far.host = c.nodes[(source.i+1)%3]
				delete(source.lrm.active, "vm")
				inner.far.host.lrm.active["vm"] = true
			}
			c.slow["vm monitor"] = probe
			c.cleanUp(crmd.CleanupRequest{})
			c.runFor(2 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(2 * time.Minute)
			if inner.gen != 0 || !c.isPlacedOnRemotes() || c.countLogged("stopped r1")+c.countLogged("failcount for") > 0 {
				c.fatalf("the healthy guest was switched off %d times, r1 was stopped, or a failure was counted", inner.gen)
			}
		})
	}
}

// This test checks that a guest counts as running until the probe of its container has finished. Maintenance mode
// ends while that probe is pending.
func TestGuestKeepsRunningWhileContainerIsProbed(t *testing.T) {
	parallel(t)
	for name, interrupt := range namedVariants(t, map[string]func(c *cluster, host *simNode){
		"second refresh":     func(c *cluster, _ *simNode) { c.cleanUp(crmd.CleanupRequest{}) },
		"controller restart": func(c *cluster, host *simNode) { c.killCRM(host.i, 100*time.Millisecond) },
		"new DC":             func(c *cluster, _ *simNode) { c.killCRM(c.dc().i, 100*time.Millisecond) },
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			inner := c.remote("inner")
			c.setClusterOption("maintenance-mode", "true")
			c.slow["vm monitor"] = 8 * time.Second
			c.cleanUp(crmd.CleanupRequest{})
			c.runFor(time.Second)
			interrupt(c, inner.far.host)
			c.runFor(2 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
			if c.runFor(2 * time.Minute); inner.gen != 0 || !c.isPlacedOnRemotes() || c.countLogged("stopped r1") > 0 {
				c.fatalf("the healthy guest was switched off %d times, or r1 was stopped", inner.gen)
			}
		})
	}
}
