// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that the target of an interrupted migration is probed even if probes are disabled. The
// simulation fails the test if r0 starts on node1 while r0 is running on the migration target.
func TestMigrationTargetIsProbedEvenIfProbesAreDisabled(t *testing.T) {
	parallel(t)
	interruptions := map[string]func(c *cluster){
		"the migration is abandoned": func(*cluster) {},
		"the source loses its history": func(c *cluster) {
			c.killCRM(2, 500*time.Millisecond)
			c.nodes[2].lrm.restartCleanly()
		},
		"the source is lost": func(c *cluster) { c.crash(2) },
	}
	for name, interrupt := range namedVariants(t, interruptions) {
		for _, target := range variants(t, []string{"node2", "far"}) {
			t.Run(name+"/"+target, func(t *testing.T) {
				c := clusterMidMigration(t, target)
				c.setClusterOption("enable-startup-probes", "false")
				c.abandonMigration(target)
				interrupt(c)
				c.runFor(time.Minute)
				c.wantR0On("node1")
			})
		}
	}
}

func TestFailedMigrationStopsResourceOnUnprobedTarget(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setClusterOption("enable-startup-probes", "false")
	c.modify("resources", `<primitive id="r0"><meta_attributes id="m">`+
		`<nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes></primitive>`)
	c.startRefresh("r0")
	c.runFor(5 * time.Second)
	c.slow["r0 migrate_to"], c.failures["r0 migrate_to node1"] = 3*time.Second, 1
	c.placeR0("node2")
	c.awaitAgent(c.nodes[0], "r0", "migrate_to", time.Second)
	c.nodes[0].lrm.end("r0")
	c.nodes[1].lrm.active["r0"] = true
	c.check.start("r0", "node2")
	c.abandonMigration("node2")
	c.runFor(time.Minute)
	if c.nodes[1].lrm.active["r0"] || c.runningOn("r0") == "" {
		c.fatalf("r0 runs on %q, and was not stopped on the target", c.runningOn("r0"))
	}
}

func TestMigrationToUnprobedTargetSurvivesConfigurationChange(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setClusterOption("enable-startup-probes", "false")
	c.modify("resources", `<primitive id="r0"><meta_attributes id="m">`+
		`<nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes></primitive>`)
	c.startRefresh("r0")
	c.runFor(5 * time.Second)
	c.slow["r0 migrate_to"], c.slow["r0 migrate_from"] = 3*time.Second, 3*time.Second
	c.placeR0("node2")
	c.awaitAgent(c.nodes[0], "r0", "migrate_to", time.Second)
	c.runFor(time.Second)
	c.setClusterOption("batch-limit", "20")
	c.awaitAgent(c.nodes[1], "r0", "migrate_from", 5*time.Second)
	c.wantR0On("node2")
}
