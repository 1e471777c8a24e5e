// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// The tests in this file need few assertions, because the simulation fails any test in which a
// resource runs on two nodes.

func (c *cluster) pinToNode3() {
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
	c.runFor(5 * time.Second)
	if on := c.runningOn("r0"); on != "node3" {
		c.fatalf("setup: r0 on %q", on)
	}
}

func (n *simNode) eraseStatus() {
	n.write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")})
	})
}

// This test checks that node3 leaves its watchdog armed if it shuts down in maintenance mode after its messaging
// daemon has died. Without that daemon, node3 cannot tell the other nodes to stop relying on its watchdog.
func TestShutdownWithoutMessagingDaemonLeavesWatchdogArmed(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "30s"))
	c.setRingTimeouts(3 * time.Second)
	c.pinToNode3()
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.killMessaging(2, time.Hour)
	c.runFor(time.Second)
	c.requestShutdown(2)
	c.runFor(2 * time.Minute)
	c.dc().changeOption("maintenance-mode", "false")
	c.runFor(2 * time.Minute)
}

// This test checks that a partition during a shutdown in maintenance mode is safe. Node3, which runs r0, is
// isolated just as the DC tells it to leave. After maintenance mode ends, r0 must not run on two nodes.
func TestPartitionDuringMaintenanceShutdownIsSafe(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	cut := false
	c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
		if !cut && to.i == 2 && m.Shutdown != nil {
			cut = true
			c.after(0, func() { c.split(map[int]int{2: 1}) })
		}
		return false
	}
	c.requestShutdown(2)
	c.runFor(time.Minute)
	c.dc().changeOption("maintenance-mode", "false")
	c.runFor(2 * time.Minute)
}

// This test checks that a node's self-fencing record in the configuration overrides an outdated node_state. Node1
// is isolated while node3 shuts down in maintenance mode, so node1's status section still shows node3's watchdog
// as armed. However, node3 has recorded in the configuration that it has stopped fencing itself. After node1
// merges with node2, the cluster must rely on the configuration.
func TestDisarmedWatchdogIsRememberedDespiteOutdatedStatus(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.setAttr("node1", "standby", "on")
	c.runFor(5 * time.Second)
	c.split(map[int]int{0: 1})
	c.runFor(time.Minute)
	c.nodes[1].changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.requestShutdown(2)
	c.runFor(3 * time.Second)
	c.split(map[int]int{0: 1, 2: 2}) // node3's messaging daemon stops
	c.runFor(2 * time.Second)
	c.crash(1) // node2 reboots, and the status section is not stored
	c.runFor(5 * time.Second)
	stored := c.nodes[1].root
	c.bootWithoutController(1)
	c.nodes[1].root = stored
	c.nodes[1].startCRM()
	c.nodes[1].eraseStatus()
	c.runFor(5 * time.Second)
	down := c.nodes[2]
	down.up = false // heal must not merge node3, whose stack is stopped
	c.heal()
	c.part = map[int]int{2: 1}
	down.up = true
	c.runFor(time.Minute)
	c.dc().changeOption("maintenance-mode", "false")
	c.runFor(2 * time.Minute)
}

// This test checks that SBD fencing fails against a node that does not watch the SBD disks for a poison pill. The
// node has recorded in the CIB that it has no SBD watcher. The fencing must fail even if the status section is
// lost while the node is isolated.
func TestMissingSBDWatcherIsRememberedAfterStatusLoss(t *testing.T) {
	parallel(t)
	c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
	c.nodes[2].sbd.watcher = ""
	c.pinToNode3()
	c.split(map[int]int{2: 1})
	if c.runFor(time.Minute); c.fenced["node3"] > 0 {
		c.fatalf("setup: fenced at once")
	}
	c.nodes[0].eraseStatus()
	if c.runFor(3 * time.Minute); c.fenced["node3"] > 0 {
		t.Fatalf("node3 watches no disk, got a pill and counts as fenced; r0 runs on %q", c.runningOn("r0"))
	}
}

func TestRefreshWithoutQuorumNeverRunsResourceTwice(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "60s"), "no-quorum-policy", "freeze"))
	c.pinToNode3()
	n := c.nodes[2]
	c.split(map[int]int{2: 1})
	c.runFor(10 * time.Second)
	for _, r := range all {
		n.handleEvent(step.Message{From: n.core.view.DC, Msg: &wire.Message{Forget: &wire.Forget{ID: "refresh" + r, To: n.id, Resource: r}}})
	}
	c.runFor(3 * time.Minute)
}

func TestMessagingOutageInMaintenanceCausesWatchdogReset(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "30s"))
	c.setRingTimeouts(3 * time.Second)
	c.pinToNode3()
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.killMessaging(2, time.Hour)
	c.runFor(2 * time.Minute)
	c.dc().changeOption("maintenance-mode", "false")
	if c.runFor(2 * time.Minute); c.resets != 1 || !c.allRunning() {
		c.fatalf("%d resets", c.resets)
	}
}
