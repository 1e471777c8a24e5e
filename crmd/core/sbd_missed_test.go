// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// reportReturnOf tells n that the given nodes have returned from another ring. It delivers a single membership
// change that lists each of those nodes both as having left and as having joined.
func (n *simNode) reportReturnOf(others ...*simNode) {
	change := &messaging.ConfigChange{Ring: messaging.RingID{Rep: 1, Seq: n.c.ring}, Members: n.known()}
	for _, o := range others {
		change.Left = append(change.Left, messaging.MemberChange{Member: o.member, Reason: messaging.ReasonNodeDown})
		change.Joined = append(change.Joined, messaging.MemberChange{Member: o.member, Reason: messaging.ReasonJoin})
	}
	n.deliverLater("group", 0, step.ConfigChange{Change: change})
}

func TestNodeNeedsSBDDisksIfAnotherPartitionCouldFenceIt(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		policy      string
		deviceVotes uint32
		safe        bool
	}{"minority": {"stop", 0, true}, "quorum is ignored": {"ignore", 0, false}, "quorum device": {"stop", 2, false}}) {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, withOption(fencedConfig(), "no-quorum-policy", tc.policy), "lrmd")
			n := c.nodes[2]
			c.ring++
			v := c.view(n)
			v.TotalVotes += tc.deviceVotes
			v.Quorum = v.TotalVotes/2 + 1
			n.handleEvent(step.Quorum{View: v})
			n.reportReturnOf(c.nodes[0])
			c.runFor(4 * time.Second)
			c.wantSafeFromFencing(true, true, tc.safe)
		})
	}
}

// This test checks that a node is not allowed to run without its SBD disks after it has been absent from the ring,
// even if it did not notice its absence. The messaging daemon of node3 stalls, and the other nodes send node3 a
// poison pill. When the daemon resumes, node3 sees one quorate ring followed directly by another. Node3 could not
// read the pill without the disks, so its controller must not tell the executor that the disks are unnecessary.
func TestNodeNeedsSBDDisksAfterUnknowinglyLeavingTheRing(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	n := c.nodes[2]
	c.pinToNode3()
	c.deadDevice = "fence"
	n.inGroup, n.noBus = false, true
	c.split(map[int]int{n.i: 1})
	c.runFor(3 * time.Second)
	if len(c.fenceRuns) != 1 {
		c.fatalf("setup: %d devices were run", len(c.fenceRuns))
	}

	n.inGroup, n.noBus, c.missed = true, false, false
	c.heal()
	n.reportReturnOf(c.nodes[:2]...)
	c.runFor(4 * time.Second)
	c.wantSafeFromFencing(true, true, false)
	c.runFor(5 * time.Minute)
	c.wantSafeFromFencing(true, true, true)
}
