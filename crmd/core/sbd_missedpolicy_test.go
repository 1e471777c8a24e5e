// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// sbdPairWithDevice returns two nodes with SBD and a quorum device. After a split, only node1 has the device's vote.
// Node1 runs r0, but cannot access the SBD disks. It can therefore neither read nor send a poison pill.
func sbdPairWithDevice(t *testing.T) *cluster {
	t.Helper()
	c := newDevicePair(t, sbdPairConfig()).cluster
	c.runFor(2 * time.Minute)
	c.withoutDisks, c.fenceAnswerDelay = "node1", 10*time.Second // The delay is msgwait.
	c.fenceOK = func(string) bool { return false }
	return c
}

// runWithoutDisks runs the cluster, and resets n once its controller has not confirmed its health for the watchdog's timeout.
func (c *cluster) runWithoutDisks(n *simNode, d time.Duration) {
	for end := c.now + d; c.now < end; {
		if c.runFor(100 * time.Millisecond); n.up && c.now-n.sbd.sound > 4500*time.Millisecond {
			c.tracef("the watchdog resets %s", n.name)
			c.crash(n.i)
		}
	}
}

// This test checks that a poison pill stops a node that has missed the change to no-quorum-policy=ignore. The CIB
// daemon of node1 is down when the policy changes, and the network then splits. Node2 has no quorum, but sends a pill
// and starts r0. Node1 has quorum and cannot read the disks, so it must reset itself. The simulation fails the test if
// r0 runs on two nodes.
func TestPoisonPillStopsNodeThatMissedAChangeOfTheQuorumPolicy(t *testing.T) {
	parallel(t)
	for name, isDown := range namedVariants(t, map[string]bool{"control": false, "the CIB daemon is down": true}) {
		t.Run(name, func(t *testing.T) {
			c := sbdPairWithDevice(t)
			target := c.nodes[0]
			if isDown {
				target.handleEvent(step.CIBLost{})
				target.last["cib"] = c.now + time.Hour
			}
			c.nodes[1].changeOption("no-quorum-policy", "ignore")
			c.runWithoutDisks(target, 2*time.Second)
			c.split(map[int]int{1: 1})
			c.runWithoutDisks(target, time.Minute)
		})
	}
}

// This test checks that a node does not assume that its peer knows of no-quorum-policy=ignore if the policy was set
// after a split. The controller of node2 learns of the change just before it learns that it has lost quorum. In the
// control, it learns of the two events in the opposite order. The simulation fails the test if r0 runs on two nodes.
func TestQuorumPolicyThatIsSetDuringASplitDoesNotCountAsShared(t *testing.T) {
	parallel(t)
	for name, after := range namedVariants(t, map[string]time.Duration{"control": 1100 * time.Millisecond, "before the quorum view": 990 * time.Millisecond}) {
		t.Run(name, func(t *testing.T) {
			c := sbdPairWithDevice(t)
			c.split(map[int]int{1: 1})
			c.runFor(after)
			c.nodes[1].changeOption("no-quorum-policy", "ignore")
			c.runWithoutDisks(c.nodes[0], time.Minute)
		})
	}
}
