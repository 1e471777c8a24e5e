// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that all stop actions on a node run in a single transition, even if the node's job limit is
// one. Each finished stop must free the node's job slot for the next stop. Otherwise, the transition would end
// early and the scheduler would have to run again.
func TestJobLimitOfOneDoesNotEndTransitionEarly(t *testing.T) {
	parallel(t)
	const stops = 4
	c := newCluster(t, 2, 3, fencedConfig()).withSlowStops(stops, 5*time.Second).bootAndSettle()
	c.setClusterOption("node-action-limit", "1")
	c.runFor(10 * time.Second)
	c.setClusterOption("stop-all-resources", "true")
	c.runFor(time.Second)
	plans := c.countLogged("Processing graph")
	if plans == 0 {
		c.fatalf("the log shows no transition")
	}
	c.runFor(15 * time.Second)
	if n := c.countLogged("node3 stopped vm"); n != stops-1 {
		c.fatalf("%d stops of 5 s each ended within 16 s, want %d", n, stops-1)
	}
	if n := c.countLogged("Processing graph") - plans; n > 0 {
		c.fatalf("the stops needed %d more transitions", n)
	}
}
