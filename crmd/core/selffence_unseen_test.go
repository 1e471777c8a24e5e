// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node with an outdated CIB does not report a poison pill as a successful fencing. The
// target, node3, does not watch the SBD disks. The SBD fence device runs on a node whose CIB daemon hangs. That
// node therefore does not see the CIB change that enables fencing.
func TestSenderOfPoisonPillDoesNotTrustOutdatedCIB(t *testing.T) {
	parallel(t)
	c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "freeze"), "lrmd")
	c.killCRM(2, 100*time.Millisecond) // Another node becomes the DC.
	c.runFor(5 * time.Second)
	runner := c.nodes[1-c.dc().i]
	c.nodes[2].sbd.watcher = ""
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="INFINITY"/>`)
	c.pinToNode3()
	c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set>`)
	c.runFor(5 * time.Second)
	runner.last["cib"] = c.now + 10*time.Second
	c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/></cluster_property_set>`)
	c.split(map[int]int{2: 1})
	c.wantNode3NotFenced()
}

// This test checks that node3 is not allowed to run without its SBD disks once it has seen the DC's command to
// fence node3. Without the disks, node3 could not read the poison pill. This must hold even if the command names a
// device that node3 does not know. Here the SBD device is new, and node3 has not learned of it because node3's CIB
// daemon hangs.
func TestFencingTargetNeedsSBDDisksDespiteOutdatedCIB(t *testing.T) {
	parallel(t)
	c := newCluster(t, 55, 3, strings.Replace(unfencedConfig(), `value="false"`, `value="true"`, 1))
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(5 * time.Second)
	c.killCRM(2, 100*time.Millisecond) // Another node becomes the DC.
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, true, true)
	c.nodes[2].last["cib"] = c.now + 15*time.Second
	c.deadDevice = "sbd"
	c.modify("resources", `<primitive id="sbd" class="stonith" type="fence_sbd"><instance_attributes id="si">
<nvpair id="si1" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive>`)
	c.runFor(time.Second)
	c.fenceAsOperator(2)
	if c.runFor(3 * time.Second); len(c.fenceRuns) != 1 {
		c.fatalf("setup: %d devices were run", len(c.fenceRuns))
	}
	c.wantSafeFromFencing(true, true, false)
}

// This test checks that a node keeps its watchdog armed as long as the other nodes do not know that it has turned off
// self-fencing. This must hold even after the node's controller has restarted. Node3 is isolated just as it shuts down
// in maintenance mode. Node3 records that it will not fence itself, but the record does not reach the other nodes. The
// cluster stack of node3 is then started and stopped again. The watchdog must stay armed, because the other nodes still
// rely on it. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogStaysArmedIfPeersMissedTheRequestToDisarmIt(t *testing.T) {
	parallel(t)
	c := armedCluster(t, withOption(fencedConfig(), "stonith-watchdog-timeout", "60s"))
	c.fenceOK = func(string) bool { return false }
	c.pinToNode3()
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	n := c.nodes[2]
	c.isolateSilently(n, 1100*time.Millisecond) // A broken ring delivers neither messages nor writes.
	c.writesBlockedUntil = c.now + 1200*time.Millisecond
	n.shutDown()
	if c.waitFor("the exit", 15*time.Second, n.hasLeft); n.lease.Until == 0 {
		c.fatalf("setup: the first controller has disarmed the watchdog")
	}
	c.restartStack(2)
	c.runFor(time.Second)
	n.shutDown()
	c.runFor(2 * time.Minute)
	c.nodes[0].changeOption("maintenance-mode", "false")
	if c.runFor(2 * time.Minute); c.resets != 1 {
		c.fatalf("%d resets, want 1", c.resets)
	}
}

// This test checks that node3 keeps its SBD watcher running at shutdown if node3 is isolated and runs an unmanaged
// resource. That must hold even if node3's controller has restarted since node3 became isolated.
func TestIsolatedNodeKeepsSBDWatcherAfterControllerRestart(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.pinToNode3()
	c.setMeta("r0", "is-managed", "false")
	c.runFor(5 * time.Second)
	n := c.nodes[2]
	c.deadDevice = "fence"
	c.split(map[int]int{2: 1})
	c.runFor(2 * time.Second)
	c.killCRM(2, 100*time.Millisecond)
	c.runFor(2 * time.Second)
	n.shutDown()
	if c.waitFor("the exit", 2*time.Minute, n.hasLeft); n.sbd.released {
		c.fatalf("node3 runs r0 and no longer watches the disks, but the other nodes rely on it")
	}
}

// In this test, node3 boots in isolation and without an SBD watcher. Node3 must start no resources, even with
// no-quorum-policy=ignore. The reason is that node3 cannot tell the other nodes that a poison pill would not reset it.
//
// Node3 is also not allowed to fence the other nodes, and that alone would block the start. An administrator therefore
// switches those nodes off and confirms that they are down, which leaves the missing watcher as the only obstacle. In
// the control case, node3 has a watcher and starts the resource.
func TestIsolatedNodeStartsNothingWithoutSBDWatcher(t *testing.T) {
	parallel(t)
	for _, tc := range variants(t, []struct{ watcher, host string }{{"", ""}, {"lrmd", "node3"}}) {
		c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", "ignore"), "lrmd")
		n := c.nodes[2]
		stored := n.root
		c.crash(2)
		c.runFor(time.Minute)
		c.part, n.sbd.watcher = map[int]int{2: 1}, tc.watcher
		c.bootWithoutController(2)
		n.root = stored
		n.startCRM()
		if c.runFor(2 * time.Minute); c.fenced["node1"] > 0 {
			c.fatalf("node3 has fenced node1, which has quorum and might have lost its disks")
		}
		for _, peer := range []int{0, 1} {
			c.crash(peer)
			n.handleEvent(step.ConfirmFenced{Token: step.Token(7777 + peer), Node: c.nodes[peer].name})
		}
		if c.runFor(2 * time.Minute); c.runningOn("r0") != tc.host {
			c.fatalf("with the watcher %q, r0 runs on %q, want %q", tc.watcher, c.runningOn("r0"), tc.host)
		}
	}
}
