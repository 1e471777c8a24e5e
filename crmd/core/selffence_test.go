// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/wire"
)

// The simulation fails any of these tests if a resource runs on two nodes.

// forEachMethod runs a test twice: once with watchdog fencing and once with SBD fencing. Both clusters use
// no-quorum-policy=freeze, so a node that loses quorum keeps its resources running.
func forEachMethod(t *testing.T, test func(c *cluster)) {
	for name, form := range namedVariants(t, map[string]func(*testing.T) *cluster{
		"watchdog": func(t *testing.T) *cluster {
			return armedCluster(t, withOption(watchdogConfig(), "no-quorum-policy", "freeze"))
		},
		"sbd": func(t *testing.T) *cluster {
			return withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
		},
	}) {
		t.Run(name, func(t *testing.T) { test(form(t)) })
	}
}

// coldStartWithoutNode3 isolates node3, and reboots node1 and node2. The two nodes start with the configuration
// that node1 had stored, and with an empty status section.
func (c *cluster) coldStartWithoutNode3() {
	stored := document.Clone(c.nodes[0].root)
	stored.RemoveChild(document.Child(stored, "status"))
	document.Add(stored, "status")
	c.part = map[int]int{2: 1}
	c.crash(0)
	c.crash(1)
	c.runFor(2 * time.Second)
	for _, n := range c.nodes[:2] {
		c.bootWithoutController(n.i)
		n.root = stored
		n.startCRM()
	}
}

func (c *cluster) wantNode3NotFenced() {
	c.t.Helper()
	if c.runFor(3 * time.Minute); c.fenced["node3"] > 0 || c.runningOn("r0") != "node3" {
		c.fatalf("node3 got %d poison pills, and r0 runs on %q", c.fenced["node3"], c.runningOn("r0"))
	}
}

func TestAbsentNodeIsNotFencedByNewlyEnabledWatchdog(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 41, withOption(fencedConfig(), "no-quorum-policy", "freeze"))
	c.fenceOK = func(string) bool { return false }
	c.pinToNode3()
	c.coldStartWithoutNode3()
	c.runFor(5 * time.Second)
	c.nodes[0].changeOption("stonith-watchdog-timeout", "10s")
	c.wantNode3NotFenced()
}

func TestAbsentNodeIsNotFencedByNewlyEnabledSBD(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 42, withOption(fencedConfig(), "no-quorum-policy", "freeze"))
	c.deadDevice = "fence"
	c.pinToNode3()
	c.split(map[int]int{2: 1})
	c.runFor(5 * time.Second)
	c.nodes[0].sbd.watcher, c.nodes[1].sbd.watcher = "lrmd", "lrmd"
	c.modify("resources", `<primitive id="sbd" class="stonith" type="fence_sbd"><instance_attributes id="si">
<nvpair id="si1" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive>`)
	c.wantNode3NotFenced()
}

func TestAbsentNodeIsNotFencedByReenabledWatchdog(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(watchdogConfig(), "no-quorum-policy", "freeze"))
	c.pinToNode3()
	c.nodes[0].changeOption("stonith-watchdog-timeout", "0")
	c.runFor(5 * time.Second)
	c.coldStartWithoutNode3()
	c.nodes[0].changeOption("stonith-watchdog-timeout", "10s")
	c.wantNode3NotFenced()
}

func TestColdStartSucceedsWithOneDeadNode(t *testing.T) {
	parallel(t)
	forEachMethod(t, func(c *cluster) {
		c.crash(2)
		c.coldStartWithoutNode3()
		c.waitFor("recovery", 2*time.Minute, c.allRunning)
	})
}

// This test checks that node1 and node2 start the resources after a cold start without node3. Node3 had shut down
// cleanly before watchdog fencing was enabled.
func TestColdStartSucceedsWhileCleanlyStoppedNodeIsAbsent(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 44, fencedConfig())
	c.fenceOK = func(string) bool { return false }
	c.requestShutdown(2)
	c.runFor(5 * time.Second)
	c.crash(2)
	c.nodes[0].changeOption("stonith-watchdog-timeout", "10s")
	c.runFor(5 * time.Second)
	c.coldStartWithoutNode3()
	c.waitFor("recovery", 2*time.Minute, c.allRunning)
}

// This test checks that, after a cold start, node1 and node2 do not assume that the absent node3 has reset itself.
// Before the cold start, node3 shuts down in maintenance mode. Node3 therefore leaves its resources running and
// turns off its self-fencing.
func TestColdStartDoesNotAssumeANodeWithSelfFencingOffHasReset(t *testing.T) {
	parallel(t)
	forEachMethod(t, func(c *cluster) {
		c.pinToNode3()
		c.nodes[0].changeOption("maintenance-mode", "true")
		c.runFor(5 * time.Second)
		c.requestShutdown(2)
		c.runFor(5 * time.Second)
		c.coldStartWithoutNode3()
		c.runFor(time.Minute)
		c.nodes[0].changeOption("maintenance-mode", "false")
		c.wantNode3NotFenced()
	})
}

// This test checks that a node turns off its watchdog or SBD watcher only when it is sure that the other nodes no
// longer rely on a reset. Node3 shuts down while it runs an unmanaged resource. Node3 tries to record in the CIB
// that it will not fence itself, but the write is never acknowledged. The watchdog or SBD watcher must therefore
// stay active.
func TestSelfFencingStaysArmedUntilCIBWriteIsAcknowledged(t *testing.T) {
	parallel(t)
	forEachMethod(t, func(c *cluster) {
		c.pinToNode3()
		n := c.nodes[2]
		c.modify("resources", `<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes></primitive>`)
		c.runFor(5 * time.Second)
		c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
			if to == n && m.Shutdown != nil {
				c.writeTakes[n.name] = time.Hour
			}
			return false
		}
		c.requestShutdown(2)
		c.runFor(20 * time.Second)
		if n.crm || n.sbd.watcher == "" && c.resets != 1 || n.sbd.watcher != "" && n.sbd.released {
			c.fatalf("controller runs: %t; resets: %d; SBD watcher released: %t", n.crm, c.resets, n.sbd.released)
		}
	})
}

func TestClusterShutdownInMaintenanceModeCausesNoReset(t *testing.T) {
	parallel(t)
	forEachMethod(t, func(c *cluster) {
		c.nodes[0].changeOption("maintenance-mode", "true")
		c.runFor(5 * time.Second)
		for i := range c.nodes {
			c.requestShutdown(i)
		}
		c.runFor(time.Minute)
		for _, n := range c.nodes {
			if n.crm || !n.up || !n.sbd.released {
				c.fatalf("%s: controller runs: %t; up: %t; SBD watcher released: %t", n.name, n.crm, n.up, n.sbd.released)
			}
		}
	})
}

func TestLastNodeStopsSBDWatcherInMaintenanceMode(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.pinToNode3()
	c.nodes[0].changeOption("maintenance-mode", "true")
	for i := range c.nodes {
		c.runFor(5 * time.Second)
		c.requestShutdown(i)
		c.runFor(10 * time.Second)
		if !c.nodes[i].sbd.released {
			c.fatalf("%s has not released its SBD watcher", c.nodes[i].name)
		}
		c.crash(i)
	}
}

// This test checks that node3 starts no resources while the CIB wrongly says that node3 has a watchdog. Node3
// reboots and comes back without its watchdog. It must correct the CIB before it starts any resource.
func TestNodeReportsMissingWatchdogBeforeStartingResources(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.crash(2)
	c.runFor(time.Minute)
	c.nodes[2].noWatchdog = true
	c.dropWrite = func(_ *simNode, req cib.Request) bool { return req.Section == "nodes" }
	c.boot(2)
	if c.runFor(20 * time.Second); c.runningOn("r0") == "node3" {
		c.fatalf("r0 runs on node3, whose record still claims a watchdog")
	}
	c.dropWrite = nil
	c.waitFor("start", time.Minute, func() bool { return c.runningOn("r0") == "node3" })
}

// This test checks that an SBD fencing does not count as successful if the target stops watching the SBD disks
// while the poison pill is being sent. The target might never read the pill.
func TestPoisonPillFailsIfTargetStopsWatchingDisks(t *testing.T) {
	parallel(t)
	c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
	c.killCRM(2, 100*time.Millisecond) // Another node becomes the DC.
	c.runFor(5 * time.Second)
	c.pinToNode3()
	c.devicesLie, c.fenceAnswerDelay = true, 5*time.Second
	c.fenceAsOperator(2)
	c.runFor(time.Second)
	c.nodes[2].sbd.watcher = ""
	c.runFor(2 * time.Second)
	c.split(map[int]int{2: 1})
	c.wantNode3NotFenced()
}
