// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the watchdog does not reset an idle node because of a slow probe. The node is the first to
// boot in a cold start, so it has no quorum.
func TestSlowProbeCausesNoWatchdogReset(t *testing.T) {
	parallel(t)
	c := newCluster(t, 51, 3, watchdogConfig())
	c.slow["r0 monitor"] = 10 * time.Second
	c.boot(0)
	if c.runFor(3 * time.Minute); c.resets > 0 {
		c.fatalf("%d resets", c.resets)
	}
}

func TestBootWithoutQuorumCausesNoWatchdogReset(t *testing.T) {
	parallel(t)
	const meta = `<meta_attributes id="m"><nvpair id="m1" name="requires" value="nothing"/></meta_attributes>`
	for name, config := range namedVariants(t, map[string]string{
		"requires nothing": strings.Replace(watchdogConfig(), `<operations><op id="r0m"`, meta+`<operations><op id="r0m"`, 1),
		"fence device":     withOption(fencedConfig(), "stonith-watchdog-timeout", "10s"),
	}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 52, 3, config)
			c.boot(0)
			if c.runFor(3 * time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}

// The simulation fails this test if r0 runs on two nodes.
func TestWatchdogResetsIsolatedNodeDuringReprobe(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(watchdogConfig(), "no-quorum-policy", "freeze"))
	for _, r := range all {
		c.slow[r+" monitor"] = 15 * time.Second
	}
	n := c.nodeRunning("r0")
	c.dc().handleEvent(step.Cleanup{Token: 1 << 41})
	c.runFor(time.Second)
	c.split(map[int]int{n.i: 1})
	c.waitFor("reset", 8*time.Second, func() bool { return !n.up })
	c.waitFor("recovery", 2*time.Minute, c.allRunning)
}
