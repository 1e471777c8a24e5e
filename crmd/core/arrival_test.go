// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// clusterMidMigration returns a cluster in which r0 is migrating from node3 to the target node. The migrate_to
// action on node3 will take another two seconds, but r0 is already running on the target node, as can happen with
// a virtual machine.
func clusterMidMigration(t *testing.T, target string) *cluster {
	t.Helper()
	const meta = `<meta_attributes id="r0a"><nvpair id="r0a1" name="allow-migrate" value="true"/></meta_attributes>`
	config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, meta+`<operations><op id="r0m"`, 1)
	c := newCluster(t, 1, 3, config).withRemotes("")
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("start", 5*time.Second, c.isPlacedOnRemotes)
	c.placeR0("node3")
	c.runFor(3 * time.Second)
	c.slow["r0 migrate_to"] = 3 * time.Second
	c.placeR0(target)
	c.awaitAgent(c.nodes[2], "r0", "migrate_to", time.Second)
	c.runFor(time.Second)
	clear(c.slow)
	c.nodes[2].lrm.end("r0")
	for _, n := range slices.Concat(c.nodes, c.remotes) {
		if n.name == target {
			n.lrm.active["r0"] = true
			c.check.start("r0", target)
		}
	}
	return c
}

func (c *cluster) placeR0(node string) {
	c.modify("constraints", `<rsc_location id="l0" rsc="r0" node="`+node+`" score="1000"/>`)
}

// abandonMigration interrupts the migration of r0. It bans r0 from the migration's target node, and adds a
// location preference for node1. The preference alone would not be enough, because the cluster would let the
// migration finish.
func (c *cluster) abandonMigration(target string) {
	c.modify("constraints", `<rsc_location id="l0" rsc="r0" node="node1" score="1000"/>`+
		`<rsc_location id="ban" rsc="r0" node="`+target+`" score="-INFINITY"/>`)
}

// wantR0On checks that the cluster settles with r0 on the given node, and that the CIB agrees.
func (c *cluster) wantR0On(node string) {
	c.runFor(30 * time.Second)
	if !c.isIdle() || c.runningOn("r0") != node {
		c.fatalf("r0 runs on %q, want %s", c.runningOn("r0"), node)
	}
	c.checkCIBMatchesReality()
}

func TestAbandonedMigrationStopsResourceOnTargetNode(t *testing.T) {
	parallel(t)
	for _, target := range variants(t, []string{"node2", "far", "inner"}) {
		t.Run(target, func(t *testing.T) {
			c := clusterMidMigration(t, target)
			c.abandonMigration(target)
			c.wantR0On("node1")
		})
	}
}

func TestResourceRecoversIfSourceCrashesDuringMigration(t *testing.T) {
	parallel(t)
	for _, target := range variants(t, []string{"node2", "far", "inner"}) {
		t.Run(target, func(t *testing.T) {
			c := clusterMidMigration(t, target)
			c.crash(2)
			c.wantR0On(target)
		})
	}
}
