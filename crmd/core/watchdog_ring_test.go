// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// The simulation fails these tests if a resource runs on two nodes.

// This test checks that watchdog fencing starts over if its isolated target might have regained quorum. While the
// DC waits for the target's watchdog to expire, a third node leaves the DC's partition. The third node briefly
// forms a quorum with the target, so the target feeds its watchdog again. The third node returns before the DC's
// ring has timed out, so the DC never sees a loss of quorum.
func TestWatchdogFencingStartsOverIfTargetRegainsQuorum(t *testing.T) {
	parallel(t)
	for name, visits := range namedVariants(t, map[string]bool{"control": false, "visit": true}) {
		t.Run(name, func(t *testing.T) {
			config := withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "60s")
			c := armedCluster(t, withOption(config, "no-quorum-policy", "freeze"))
			dc := c.dc()
			target, third := c.nodes[(dc.i+1)%3], c.nodes[(dc.i+2)%3]
			c.prefer(target)
			c.split(map[int]int{target.i: 1})
			c.runFor(25 * time.Second)

			// Stall the DC's ring, so that it delivers no messages and delays all CIB writes.
			const visit, consensus, token = time.Second, 3600 * time.Millisecond, 3 * time.Second
			dc.noBus = true
			dc.delayRingInput(consensus + visit + consensus)
			c.runFor(consensus)
			c.part = map[int]int{target.i: 1, third.i: 2}
			if visits {
				c.part[third.i] = 1
			}
			c.membership()
			c.runFor(visit)
			if visits {
				target.delayRingInput(token + consensus)
			}
			c.writesBlockedUntil = c.now + consensus
			c.part = map[int]int{target.i: 1, third.i: 2}
			third.delayRingInput(consensus)
			c.runFor(consensus)

			c.part, dc.noBus = map[int]int{target.i: 1}, false
			c.mergeCIBs(dc, third)
			c.membership()
			for _, write := range dc.held {
				write()
			}
			dc.held = nil
			c.runFor(2 * time.Minute)
			if on := c.runningOn("r0"); on == "" || on == target.name {
				c.fatalf("r0 runs on %q", on)
			}
		})
	}
}

// mergeCIBs compares the CIBs of two nodes, and gives the newer CIB to both nodes.
func (c *cluster) mergeCIBs(a, b *simNode) {
	if operation.VersionOf(a.root).Compare(operation.VersionOf(b.root)) < 0 {
		a, b = b, a
	}
	b.root, b.table = a.root, a.table
	b.deliverLater("cib", 0, step.CIBSnapshot{Root: b.root, Version: operation.VersionOf(b.root)})
}

// This test checks that a node extends its watchdog lease only after the longer lease has been recorded in the CIB. The
// lease is the time for which a node may keep feeding its watchdog without contact with the cluster. The test raises
// the token timeout, which makes the lease longer. The other nodes read the lease's length from the CIB. If the node
// used the longer lease before the CIB showed it, the other nodes would not wait long enough for the node's reset.
func TestWatchdogLeaseGrowsOnlyAfterCIBIsUpdated(t *testing.T) {
	parallel(t)
	for name, writeTakes := range namedVariants(t, map[string]time.Duration{"control": 0, "slow write": 3 * time.Second}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			n := c.nodes[(c.dc().i+1)%3]
			c.prefer(n)
			c.writeTakes[n.name] = writeTakes
			c.killMessagingBriefly(n.i)
			c.waitFor("restart", 10*time.Second, func() bool { return !n.noBus })
			n.handleEvent(step.RingTimeouts{Token: 30 * time.Second, Consensus: 36 * time.Second})
			c.runFor(2 * time.Second)
			c.isolateSilently(n, 66*time.Second) // token + consensus
			c.runFor(4 * time.Minute)
			if on := c.runningOn("r0"); on == "" || on == n.name {
				c.fatalf("r0 runs on %q", on)
			}
		})
	}
}
