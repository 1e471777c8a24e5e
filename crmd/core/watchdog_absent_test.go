// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestWatchdogFencingWorksIfTargetRebootsWithoutController(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	n := c.nodes[(c.dc().i+1)%3]
	c.prefer(n)
	c.crash(n.i)
	c.runFor(3 * time.Second)
	c.boot(n.i)
	c.killCRM(n.i, 5*time.Minute)
	c.waitFor("recovery", time.Minute, c.allRunning)
	if c.runFor(6 * time.Minute); !n.core.node.Joined() {
		c.fatalf("%s did not join after its controller was repaired", n.name)
	}
}

func TestWatchdogFencingFailsIfWatchdogNeverFires(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	n := c.nodes[(c.dc().i+1)%3]
	c.prefer(n)
	c.killCRM(n.i, time.Hour)
	n.feeds++ // The watchdog is broken and never fires.
	if c.runFor(3 * time.Minute); c.resets > 0 || c.runningOn("r0") != n.name {
		c.fatalf("after %d resets, r0 runs on %q, want %s", c.resets, c.runningOn("r0"), n.name)
	}
}
