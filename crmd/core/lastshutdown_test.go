// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// newSlowlyStoppingCluster returns a cluster with no-quorum-policy=suicide, in which node3 needs 150 s to stop a
// resource.
func newSlowlyStoppingCluster(t *testing.T) *cluster {
	return newCluster(t, 1, 3, withOption(fencedConfig(), "no-quorum-policy", "suicide")).withSlowStops(1, 150*time.Second).bootAndSettle()
}

// This test checks that the last node to finish a cluster-wide shutdown does not fence itself. All nodes shut down
// at about the same time. Node3 takes longest, so it loses quorum while it is still stopping a resource.
func TestClusterShutdownCausesNoSelfFencingOfLastNode(t *testing.T) {
	parallel(t)
	c := newSlowlyStoppingCluster(t)
	c.nodes[2].shutDown()
	c.runFor(time.Second)
	c.part = map[int]int{}
	for _, n := range c.nodes[:2] {
		n.shutDown()
		c.waitFor("shutdown", time.Minute, n.hasLeft)
		n.noBus, c.part[n.i] = true, n.i+1
		c.membership()
	}
	c.runWithoutFencing(3 * time.Minute)
	if !c.nodes[2].hasLeft() || c.running("vm0") > 0 {
		c.fatalf("node3 has not completed its shutdown")
	}
}

func TestPeerCrashDuringShutdownCausesSelfFencing(t *testing.T) {
	parallel(t)
	c := newSlowlyStoppingCluster(t)
	c.nodes[2].shutDown()
	c.runFor(time.Second)
	c.crash(0)
	c.crash(1)
	c.runFor(time.Minute)
	c.wantFencings("node3", 1)
}
