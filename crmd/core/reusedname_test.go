// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that reusing a resource name does not stop the service that had the name before. An
// administrator removes r0 from the cluster but leaves its service running, and later creates a different resource
// that is also named r0.
func TestOldServiceKeepsRunningWhenItsNameIsReused(t *testing.T) {
	parallel(t)
	withAndWithout(t, "restart", func(t *testing.T, restart bool) {
		c := newCluster(t, 2, 3, withAddress(r0OnNode1())).bootAndSettle()
		n := c.nodes[0]
		c.setClusterOption("maintenance-mode", "true")
		c.deleteElement("prefer-r0")
		c.deleteAndSettle("//primitive[@id='r0']")
		c.startRefresh("r0")
		c.runFor(5 * time.Second)
		c.setClusterOption("maintenance-mode", "false")
		if restart {
			c.killCRM(n.i, 100*time.Millisecond)
			n.restartExecutorInOrder()
		}
		c.runFor(30 * time.Second)
		c.slow["r0 monitor"], c.failures["r0 monitor node1"] = time.Second, 7
		c.modify("resources", `<primitive id="r0" class="ocf" provider="pacemaker" type="Dummy">`+
			`<instance_attributes id="p"><nvpair id="p1" name="state" value="other"/></instance_attributes></primitive>`)
		if op := c.awaitAgent(n, "r0", "monitor", 5*time.Second); op.Interval > 0 {
			c.fatalf("the new resource was not probed")
		}
		delete(c.failures, "r0 monitor node1") // The old service must not affect later probes.
		c.check.stop("r0", n.name)             // Keep the checker from counting the old service as the new r0.
		c.runFor(time.Minute)
		if c.countLogged("node1 stopped r0") > 0 {
			c.fatalf("the released service was stopped")
		}
	})
}

// This test checks what happens to a service after its resource has been deleted in maintenance mode. A restart of
// the whole cluster erases the history of the resource. When maintenance mode ends, the cluster must still stop
// the service. The exception is a deleted resource that an administrator has refreshed: the cluster must leave its
// service running.
func TestDeletedResourceIsStoppedUnlessRefreshed(t *testing.T) {
	parallel(t)
	withAndWithout(t, "refresh", func(t *testing.T, refresh bool) {
		c := newCluster(t, 2, 3, withAddress(r0OnNode1())).bootAndSettle()
		c.setClusterOption("maintenance-mode", "true")
		c.deleteElement("prefer-r0")
		c.deleteAndSettle("//primitive[@id='r0']")
		for _, n := range c.nodes {
			n.shutDown()
			c.waitFor("shutdown", time.Minute, n.hasLeft)
		}
		for _, n := range c.nodes {
			n.restartWithoutStatus()
		}
		c.runFor(time.Minute)
		if refresh {
			c.startRefresh("r0")
			c.runFor(5 * time.Second)
		}
		c.setClusterOption("maintenance-mode", "false")
		c.runWithoutFencing(time.Minute)
		if running := c.nodes[0].lrm.active["r0"]; running != refresh {
			c.fatalf("r0 is running: %v, want %v", running, refresh)
		}
	})
}
