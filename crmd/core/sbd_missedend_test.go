// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node does not rely on no-quorum-policy=ignore if it may have missed the end of that policy.
// The CIB daemon of node2 is down when the policy is changed to stop. The network then splits, and the daemon restarts
// with the configuration on its disk. Node1 has quorum and cannot read the SBD disks, so it survives a poison pill. In
// the control, node2 has stored the change. The simulation fails the test if r0 runs on two nodes.
func TestNodeThatMissedTheEndOfTheQuorumPolicyDoesNotTrustItsPoisonPill(t *testing.T) {
	parallel(t)
	for name, hasMissed := range namedVariants(t, map[string]bool{"control": false, "the change is missed": true}) {
		t.Run(name, func(t *testing.T) {
			c := newDevicePair(t, sbdPairConfig()).cluster
			target, sender := c.nodes[0], c.nodes[1]
			target.changeOption("no-quorum-policy", "ignore")
			c.runFor(2 * time.Minute)
			c.withoutDisks, c.fenceAnswerDelay = "node1", 10*time.Second // The delay is msgwait.
			c.fenceOK = func(string) bool { return false }

			stored := sender.storedCIB()
			sender.handleEvent(step.CIBLost{})
			sender.last["cib"] = c.now + time.Hour
			target.changeOption("no-quorum-policy", "stop")
			c.runWithoutDisks(target, 2*time.Second)
			if !hasMissed {
				stored = sender.storedCIB()
			}
			c.split(map[int]int{1: 1})
			c.runWithoutDisks(target, 2*time.Second)

			sender.root, sender.last["cib"] = stored, c.now
			sender.handleEvent(step.CIBSnapshot{Root: stored, Version: operation.VersionOf(stored)})
			c.runWithoutDisks(target, time.Minute)
		})
	}
}
