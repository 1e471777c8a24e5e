// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// clusterWithResourcesOnNode1 returns a cluster in which node2 and node3 run no services.
func clusterWithResourcesOnNode1(t *testing.T, config string) *cluster {
	t.Helper()
	c := armedCluster(t, config)
	for _, r := range all {
		c.modify("constraints", `<rsc_location id="home-`+r+`" rsc="`+r+`" node="node1" score="1000"/>`)
	}
	c.runFor(10 * time.Second)
	return c
}

// moveByHand stops a service on one node and starts it on another, without telling the cluster.
func (c *cluster) moveByHand(rsc string, from, to *simNode) {
	c.tracef("an administrator moves %s from %s to %s", rsc, from.name, to.name)
	from.lrm.end(rsc)
	to.lrm.active[rsc] = true
	c.check.start(rsc, to.name)
}

// This test checks that the watchdog resets an isolated node that seems idle but runs a manually started service.
// In maintenance mode, an administrator moves r0 to node3 by hand, and node3 is then isolated. The administrator
// refreshes r0 and ends maintenance mode. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogResetsIsolatedNodeAfterManualMove(t *testing.T) {
	parallel(t)
	for name, tt := range namedVariants(t, map[string]struct {
		config       string
		hasResources bool
	}{
		"control with a power switch":      {config: fencedConfig()},
		"control with a resource on node3": {config: watchdogConfig(), hasResources: true},
		"idle node":                        {config: watchdogConfig()},
	}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, tt.config)
			if tt.hasResources {
				c.modify("constraints", `<rsc_location id="other" rsc="r1" node="node3" score="5000"/>`)
				c.runFor(5 * time.Second)
			}
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.moveByHand("r0", c.nodes[0], c.nodes[2])
			c.runFor(time.Minute)
			c.breakRingAroundNode3()
			c.runFor(time.Minute)
			c.nodes[0].handleEvent(cleanupOf("r0"))
			c.runFor(10 * time.Second)
			c.nodes[0].changeOption("maintenance-mode", "false")
			if c.runFor(2 * time.Minute); c.runningOn("r0") != "node1" {
				c.fatalf("r0 runs on %q", c.runningOn("r0"))
			}
		})
	}
}

// This test checks that the watchdog also protects a resource that was discovered by a recurring monitor instead
// of a probe. An administrator moves the unmanaged resource r0 to node3 by hand. A monitor with role=Stopped finds
// r0 running, so the CIB shows r0 as active on node3. Node3 is then isolated, and its watchdog must reset the
// node. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogResetsAnIsolatedNodeThatRunsAManuallyMovedResource(t *testing.T) {
	parallel(t)
	for name, refreshes := range namedVariants(t, map[string]bool{"control in which a probe finds it": true, "only the monitor finds it": false}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, watchdogConfig())
			c.modify("resources", `<primitive id="r0"><operations><op id="r0s" name="monitor" interval="11s" role="Stopped"/></operations></primitive>`)
			c.runFor(5 * time.Second)
			c.setMeta("r0", "is-managed", "false")
			c.runFor(5 * time.Second)
			c.moveByHand("r0", c.nodes[0], c.nodes[2])
			if c.runFor(time.Minute); refreshes {
				c.cleanUp(crmd.CleanupRequest{Resource: "r0"})
				c.runFor(10 * time.Second)
			}
			if !c.showsActive("r0", "node3") {
				c.fatalf("setup: the CIB does not show r0 on node3:\n%s", document.Format(c.dc().root))
			}
			c.breakRingAroundNode3()
			c.runFor(time.Minute)
			c.nodes[0].handleEvent(cleanupOf("r0"))
			c.runFor(10 * time.Second)
			c.nodes[0].write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpDelete, XPath: "//nvpair[@name='is-managed']"})
			})
			if c.runFor(2 * time.Minute); c.runningOn("r0") != "node1" {
				c.fatalf("r0 runs on %q", c.runningOn("r0"))
			}
		})
	}
}

func cleanupOf(rsc string) step.Cleanup {
	return step.Cleanup{Token: 1 << 41, Req: crmd.CleanupRequest{Resource: rsc}}
}

// showsActive reports whether the DC's CIB shows a resource as active on a node.
func (c *cluster) showsActive(rsc, node string) bool {
	now, err := status.Unpack(c.dc().root, status.Settings{Now: c.time().Wall})
	if err != nil {
		c.t.Fatal(err)
	}
	return slices.Contains(now.FindResource(rsc, status.MatchExact).ActiveOn, now.FindNode(node))
}

// This test checks that the watchdog resets an isolated node if an administrator has started a service on that node
// after a reboot. Node3 reboots in maintenance mode, and an administrator starts r0 there again. Node3 is isolated
// before the administrator refreshes r0. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogResetsAnIsolatedNodeThatRunsAManuallyStartedService(t *testing.T) {
	parallel(t)
	for name, config := range namedVariants(t, map[string]string{"control with a power switch": fencedConfig(), "watchdog": watchdogConfig()}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, config)
			c.pinToNode3()
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.stopAndPowerOff(2)
			c.boot(2)
			c.runFor(time.Minute)
			c.nodes[2].lrm.active["r0"] = true
			c.check.start("r0", "node3")
			c.runFor(time.Minute)
			c.breakRingAroundNode3()
			c.runFor(time.Minute)
			c.nodes[0].handleEvent(cleanupOf("r0"))
			c.runFor(10 * time.Second)
			c.nodes[0].changeOption("maintenance-mode", "false")
			if c.runFor(2 * time.Minute); c.runningOn("r0") != "node1" {
				c.fatalf("r0 runs on %q", c.runningOn("r0"))
			}
		})
	}
}
