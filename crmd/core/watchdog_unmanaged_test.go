// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that a node that has disarmed its watchdog does not count as fenced. The nodes shut down one
// after another while r0 is unmanaged. Node3 is the last, and it leaves r0 running and disarms its watchdog. Node1
// and node2 then boot without node3. The simulation fails the test if r0 runs on two nodes.
func TestNodeThatDisarmedItsWatchdogDoesNotCountAsFenced(t *testing.T) {
	parallel(t)
	for name, setManaged := range namedVariants(t, map[string]func(c *cluster, managed bool){
		"is-managed":       func(c *cluster, managed bool) { c.setMeta("r0", "is-managed", fmt.Sprint(managed)) },
		"maintenance-mode": func(c *cluster, managed bool) { c.nodes[0].changeOption("maintenance-mode", fmt.Sprint(!managed)) },
		"misspelled is-managed": func(c *cluster, managed bool) {
			c.setMeta("r0", "is-managed", map[bool]string{false: "flase", true: "true"}[managed])
		},
		"orphan": func(c *cluster, managed bool) {
			if managed {
				c.modify("resources", `<primitive id="r0" class="ocf" provider="pacemaker" type="Dummy"/>`)
				return
			}
			c.nodes[0].changeOption("stop-orphan-resources", "false")
			c.runFor(time.Second)
			c.nodes[0].write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpDeleteAll, XPath: "//configuration//*[@id='r0' or @rsc='r0']"})
			})
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.pinToNode3()
			setManaged(c, false)
			c.runFor(5 * time.Second)
			for _, n := range c.nodes {
				n.shutDown()
				c.waitFor("the exit", time.Minute, n.hasLeft)
				if n.i == 1 {
					c.keepConfigurationOf(n)
				}
				c.runFor(time.Second)
			}
			c.rebootWithoutNode3()
			c.runFor(time.Minute)
			setManaged(c, true)
			if c.runFor(2 * time.Minute); c.runningOn("r0") != "node3" || c.resets > 0 {
				c.fatalf("r0 runs on %q, and %d nodes were reset", c.runningOn("r0"), c.resets)
			}
		})
	}
}

// This test checks that the idle node3 is not reset if it loses quorum only because node1 and node2 shut down in
// maintenance mode.
func TestIdleNodeSurvivesPeerShutdownsDuringMaintenance(t *testing.T) {
	parallel(t)
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	c.nodes[0].changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.stopAndPowerOff(0)
	c.stopAndPowerOff(1)
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("%d nodes were reset", c.resets)
	}
}

func TestIdleNodeSurvivesIsolationAfterMaintenance(t *testing.T) {
	parallel(t)
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	for _, on := range []string{"true", "false"} {
		c.nodes[0].changeOption("maintenance-mode", on)
		c.runFor(5 * time.Second)
	}
	c.breakRingAroundNode3()
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("%d nodes were reset", c.resets)
	}
}

// rebootWithoutNode3 switches node1 and node2 off, and boots them a minute later while node3 is out of reach.
func (c *cluster) rebootWithoutNode3() {
	c.crash(0)
	c.crash(1)
	c.nodes[2].noBus, c.part = true, map[int]int{2: 9}
	c.runFor(time.Minute)
	c.boot(0)
	c.boot(1)
}
