// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// withExpiringFailure returns a cluster in which r0 has failed once and has been recovered. A scheduler run has
// just begun, and that run will find that the failure has expired. The resource r1 is ordered after r0 and is slow
// to stop, which delays any further recovery of r0.
func withExpiringFailure(t *testing.T, schedulerDelay time.Duration) *cluster {
	t.Helper()
	c := newCluster(t, 2, 3, withFastMonitors(r0OnNode1())).bootAndSettle()
	c.modify("constraints", `<rsc_order id="order" first="r0" then="r1"/>`)
	c.setMeta("r0", "failure-timeout", "60s")
	c.runFor(5 * time.Second)
	c.crashResource("r0")
	c.runFor(50 * time.Second)
	c.schedulerDelay, c.slow["r1 stop"] = schedulerDelay, 10*time.Second
	graphs := c.graphs
	c.waitFor("the expiry", time.Minute, func() bool { return c.graphs > graphs })
	return c
}

// This test checks that clearing an expired failure does not erase a new failure of the same resource. The
// resource fails again just as its first failure expires. The executor reports the new failure only once, so the
// resource would never be recovered if that report were erased.
func TestFailureExpiryDoesNotEraseNewFailure(t *testing.T) {
	parallel(t)
	for name, delay := range namedVariants(t, map[string]func(t *testing.T) *cluster{
		"slow scheduler": func(t *testing.T) *cluster { return withExpiringFailure(t, 1500*time.Millisecond) },
		"slow CIB of the DC": func(t *testing.T) *cluster {
			c := withExpiringFailure(t, 100*time.Millisecond)
			c.writeTakes = map[string]time.Duration{c.dc().name: 1500 * time.Millisecond}
			c.runFor(120 * time.Millisecond)
			return c
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := delay(t)
			c.crashResource("r0")
			c.waitFor("the recovery of r0", time.Hour, c.runsOnce("r0"))
			c.runWithoutFencing(30 * time.Second)
			c.checkHistoriesMatchCIB()
		})
	}
}

// This test checks that the recovery of r1 is not delayed while the cluster clears an expired failure of r0. One
// transition asks to clear the failure, but does not wait until the failure has been cleared. The test is timed so that
// this transition ends while the scheduler is computing the next transition.
func TestExpiryOfFailureDoesNotDelayRelatedResources(t *testing.T) {
	parallel(t)
	c := withExpiringFailure(t, 1500*time.Millisecond)
	c.crashResource("r1")
	c.waitFor("the recovery of r1", 30*time.Second, c.runsOnce("r1"))
}

// This test checks that a parameter change does not clear the failure of an unmanaged resource. The scheduler
// normally clears a resource's failures if the configured parameters differ from the parameters that were used to
// start the resource. An unmanaged resource is never restarted, so its parameters would always differ, and the
// scheduler would clear the failure in an endless loop.
func TestUnmanagedResourceStaysFailedAfterParameterChange(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setMeta("r0", "is-managed", "false")
	c.modify("resources", `<primitive id="r0"><operations><op id="r0n" name="monitor" interval="11s"/></operations>
<instance_attributes id="p"><nvpair id="p1" name="fake" value="new"/></instance_attributes></primitive>`)
	c.runFor(5 * time.Second)
	c.crashResource("r0")
	c.runFor(30 * time.Second)
	graphs := c.graphs
	c.runFor(time.Minute)
	if c.graphs > graphs {
		t.Errorf("the scheduler ran %d more times", c.graphs-graphs)
	}
	c.checkHistoriesMatchCIB()
	c.deleteElement("p")
	c.setMeta("r0", "is-managed", "true")
	c.waitFor("the recovery of r0", time.Minute, c.runsOnce("r0"))
}

// This test checks that a reload does not hide a failure. The resource r0 fails. Before the DC learns of the
// failure, a parameter of r0 changes, so the DC plans a reload. The CIB records a reload as a start, so r0 would
// appear to have recovered. The node must therefore refuse the reload, and the cluster must restart r0.
func TestReloadDoesNotHideConcurrentFailure(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, withFastMonitors(r0OnNode1())).bootAndSettle()
	c.writeTakes = map[string]time.Duration{"node1": 5 * time.Second}
	c.crashResource("r0")
	c.runFor(1500 * time.Millisecond)
	c.modify("resources", `<primitive id="r0"><instance_attributes id="p"><nvpair id="p1" name="fake" value="new"/></instance_attributes></primitive>`)
	c.runWithoutFencing(time.Minute)
	if c.countLogged("action:reload-agent") > 0 || c.runningOn("r0") == "" {
		c.fatalf("r0 was reloaded, or was not recovered")
	}
}
