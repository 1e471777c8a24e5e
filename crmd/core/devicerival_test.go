// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A devicePair is a cluster of two nodes and a quorum device.
type devicePair struct {
	*cluster
	winner *simNode // the device votes for this node's partition
}

// newDevicePair starts a cluster of two nodes and a quorum device. The resource r0 runs on node1. The quorum
// device votes for the partition that contains node1.
func newDevicePair(t *testing.T, config string, flags ...string) *devicePair {
	c := &devicePair{cluster: newCluster(t, 54, 2, config)}
	c.winner = c.nodes[0]
	c.editView = func(v *messaging.QuorumView) {
		v.ExpectedVotes, v.Quorum, v.Flags = 3, 2, append([]string{"Qdevice"}, flags...)
		if slices.ContainsFunc(v.Nodes, func(n messaging.Node) bool { return n.Member && n.ID == c.winner.id }) {
			v.TotalVotes++
		}
		v.Quorate = v.TotalVotes >= v.Quorum
	}
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(time.Minute)
	c.prefer(c.nodes[0])
	return c
}

func (c *devicePair) stopInMaintenanceMode(n *simNode) {
	n.changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	n.shutDown()
	c.waitFor("the exit", time.Minute, n.hasLeft)
}

func sbdPairConfig() string { return strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1) }

// This test checks that a node leaves its watchdog armed if it shuts down without stopping its resources. The
// watchdog is needed because an absent peer could still get the vote of the quorum device.
//
// In the test, node2 is isolated first. Node2 runs no resources, so it is not reset by its watchdog. Node1 then stops
// its cluster stack in maintenance mode, and the quorum device gives its vote to node2. Node2 does not know that node1
// has shut down, and relies on node1's watchdog to reset node1. The simulation fails the test if r0 runs on both nodes.
func TestWatchdogStaysArmedIfAbsentPeerCanGainQuorum(t *testing.T) {
	parallel(t)
	c := newDevicePair(t, watchdogConfig())
	first, second := c.nodes[0], c.nodes[1]
	for _, r := range all {
		c.modify("constraints", `<rsc_location id="home-`+r+`" rsc="`+r+`" node="`+first.name+`" score="1000"/>`)
	}
	c.runFor(10 * time.Second)
	c.split(map[int]int{second.i: 1})
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("setup: a node was reset")
	}
	c.stopInMaintenanceMode(first)
	c.winner = second
	c.membership()
	c.runFor(time.Minute)
	if c.resets != 1 {
		c.fatalf("%s trusts the watchdog of %s, but there were %d resets", second.name, first.name, c.resets)
	}
}

func TestSBDWatcherRunsWhilePeerCouldGainQuorum(t *testing.T) {
	parallel(t)
	for flag, released := range namedVariants(t, map[string]bool{"Quorate": false, "WaitForAll": true}) {
		t.Run("flag "+flag, func(t *testing.T) {
			c := newDevicePair(t, sbdPairConfig(), flag)
			c.crash(1)
			c.runFor(time.Minute)
			if c.stopInMaintenanceMode(c.nodes[0]); c.nodes[0].sbd.released != released {
				c.fatalf("released: %t", !released)
			}
		})
	}
}

func TestSequentialShutdownWithQuorumDeviceCausesNoReset(t *testing.T) {
	parallel(t)
	for name, config := range namedVariants(t, map[string]string{"watchdog": watchdogConfig(), "SBD": sbdPairConfig()}) {
		t.Run(name, func(t *testing.T) {
			c := newDevicePair(t, config)
			c.stopInMaintenanceMode(c.nodes[1])
			c.crash(1) // The node leaves the ring.
			c.runFor(20 * time.Second)
			c.stopInMaintenanceMode(c.nodes[0])
			if c.runFor(time.Minute); c.resets > 0 || !c.nodes[0].sbd.released {
				c.fatalf("%d resets; released: %t", c.resets, c.nodes[0].sbd.released)
			}
		})
	}
}
