// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// cutOffNode3 starts a cluster in which r0 runs on node3. It then kills the controller of node3 and isolates node3
// from the other nodes. Once node3 has been fenced, cutOffNode3 makes r0 prefer node1.
func cutOffNode3(t *testing.T, config string) (*cluster, *simNode) {
	t.Helper()
	c := newCluster(t, 2, 3, config).bootAndSettle()
	c.killCRM(2, time.Hour)
	c.split(map[int]int{2: 1})
	c.waitFor("r0 elsewhere", time.Minute, func() bool { return c.fenced["node3"] > 0 && c.isIdle() && c.allRunning() })
	c.prefer(c.nodes[0])
	return c, c.nodes[2]
}

// returnWithRunningServices heals the partition and restarts the cluster stack of a node that was fenced from
// storage. The simulation fails the test if the node regains access to its disks while r0 is still running on that
// node.
func (c *cluster) returnWithRunningServices(n *simNode) {
	c.heal()
	c.runFor(time.Second)
	c.restartStack(n.i)
	c.runFor(time.Minute)
}

// harmlessConfig is like powerAndDiskConfig, but the device "fence" has no effect on the machine.
func harmlessConfig(level string) string {
	return strings.Replace(powerAndDiskConfig(level), "fence_sim", harmlessAgent, 1)
}

// This test checks that a node counts as fenced from storage after a fencing level has run both a storage device
// and a power device. The order of the two devices in the level must not matter.
func TestStorageFencingIsRecordedRegardlessOfDeviceOrder(t *testing.T) {
	parallel(t)
	for _, level := range variants(t, []string{"port,fence", "fence,port"}) {
		t.Run(level, func(t *testing.T) {
			c, n := cutOffNode3(t, harmlessConfig(level))
			c.returnWithRunningServices(n)
		})
	}
}

// This test checks that a node remains fenced from storage after a client has switched the node's power on.
func TestStorageFencingPersistsAfterSwitchingPowerOn(t *testing.T) {
	parallel(t)
	// Configure the power switch as the second fencing level, so that the client's "on"
	// request succeeds. The storage device in the first level cannot run "on" for an absent
	// node.
	config := strings.NewReplacer(
		"fence_port", "fence_disk",
		"</fencing-topology>", `<fencing-level id="l2" target-pattern="node.*" index="2" devices="fence"/></fencing-topology>`,
	).Replace(harmlessConfig("port"))
	c, n := cutOffNode3(t, config)
	c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "on"})
	c.runFor(5 * time.Second)
	if err, answered := c.nodes[0].replies[7777]; !answered || err != nil {
		c.fatalf("the power was not switched on: %v", err)
	}
	c.returnWithRunningServices(n)
}

func TestNewDCUnfencesPartlyFencedNode(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2603, 3, fabricConfig("fence,port")).bootAndSettle()
	former := c.dc()
	n, client := c.nodes[(former.i+1)%3], c.nodes[(former.i+2)%3]
	c.fenceRuns, c.deadDevice = nil, "port"
	client.handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "off", Timeout: 5 * time.Second})
	c.runFor(2 * time.Second)
	c.killCRM(former.i, 100*time.Millisecond)
	c.waitFor("the failure", 5*time.Minute, func() bool { return client.replies[7777] != nil })
	c.deadDevice = ""
	c.runFor(time.Minute)
	if c.unfencings(n) == 0 {
		c.fatalf("%s is a member without its disks", n.name)
	}
}

// This test checks that a manual unfencing ends a storage fencing. The fence device lacks provides=unfencing, so
// the cluster does not unfence nodes automatically. The cluster must list the fenced node as awaiting unfencing
// until an administrator unfences the node.
func TestManualUnfencingEndsStorageFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, strings.Replace(fencedConfig(), "fence_sim", "fence_disk", 1)).bootAndSettle()
	n := c.nodes[(c.dc().i+1)%3]
	c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "off"})
	c.runFor(20 * time.Second)
	n.startCRM()
	c.runFor(20 * time.Second)
	if got := c.dc().core.view.AwaitingUnfencing(); len(got) != 1 {
		c.fatalf("%v await unfencing, want %s", got, n.name)
	}
	c.dc().handleEvent(step.Fence{Token: 7778, Node: n.name, Action: "on"})
	c.runFor(20 * time.Second)
	for _, member := range c.nodes {
		if got := member.core.view.AwaitingUnfencing(); len(got) > 0 {
			c.fatalf("according to %s, %v await unfencing", member.name, got)
		}
	}
}
