// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// idleDCCluster returns a cluster with storage fencing, and its three nodes. The node "dc" is the DC and runs no
// services, "host" runs r0, and "witness" is the third node.
func idleDCCluster(t *testing.T) (c *cluster, dc, witness, host *simNode) {
	t.Helper()
	c = diskCluster(t, 3, "freeze")
	dc = c.dc()
	witness, host = c.nodes[(dc.i+1)%3], c.nodes[(dc.i+2)%3]
	for _, n := range []*simNode{witness, host} {
		c.runFor(5 * time.Second)
		c.killCRM(n.i, 100*time.Millisecond) // The DC has the longest uptime, so it keeps its role after a merge.
	}
	c.runFor(5 * time.Second)
	c.modify("constraints", `<rsc_location id="idle" rsc-pattern="r[0-9]" node="`+dc.name+`" score="-INFINITY"/>`)
	c.prefer(host)
	return c, dc, witness, host
}

// bootBeside boots the given node in the majority partition and waits until r0 runs on that node.
func (c *cluster) bootBeside(host *simNode) {
	c.t.Helper()
	c.boot(host.i)
	c.waitFor("r0 on "+host.name, time.Minute, func() bool { return c.runningOn("r0") == host.name })
	c.runFor(10 * time.Second)
}

// This test checks that a DC that returns from isolation does not rely on a clean shutdown that it saw earlier.
//
// The test calls the three nodes dc, host and witness. The host node shuts down cleanly, and the DC is then
// isolated. During the isolation, the host node boots, takes over r0 and is lost. The witness node sees these
// events, but then reboots and loses its status section. When the DC merges with the witness node, the DC must
// fence the host node. The DC must not record the host node as cleanly shut down.
func TestRejoinedDCDoesNotRelyOnAnOldCleanShutdown(t *testing.T) {
	parallel(t)
	for name, reboots := range namedVariants(t, map[string]bool{"control": false, "witness reboots": true}) {
		t.Run(name, func(t *testing.T) {
			c, dc, witness, host := idleDCCluster(t)
			host.shutDown()
			c.waitFor("shutdown", time.Minute, host.hasLeft)
			c.crash(host.i)
			c.runFor(10 * time.Second)
			c.split(map[int]int{dc.i: 1})
			c.runFor(10 * time.Second)
			c.bootBeside(host)

			c.split(map[int]int{dc.i: 1, host.i: 2})
			c.runFor(10 * time.Second)
			if reboots {
				c.crash(witness.i)
				root := witness.root
				c.runFor(10 * time.Second)
				c.boot(witness.i)
				c.killCRM(witness.i, time.Second)
				witness.root, witness.table = root, attrs.Table{} // The configuration is read from the disk.
				if _, err := witness.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")}); err != nil {
					t.Fatal(err)
				}
				c.runFor(10 * time.Second)
			}
			c.part = map[int]int{host.i: 2}
			c.adoptCIB(dc, witness)
			c.membership()
			c.runFor(time.Minute)
			c.wantFencings(host.name, 1)
		})
	}
}

// adoptCIB replaces n's CIB with another node's copy, as happens when that copy wins a merge.
func (c *cluster) adoptCIB(n, from *simNode) {
	n.root, n.table = from.root, from.table
	n.deliverLater("cib", 0, step.CIBSnapshot{Root: n.root, Version: operation.VersionOf(n.root)})
}

// This test checks that a DC does not rely on an old fencing after the DC's machine has been paused. The DC fences
// a node and is then paused. During the pause, the fenced node boots, takes over r0 and is lost again. When the DC
// resumes, it must fence that node again, even if the DC never saw a loss of quorum.
func TestResumedDCIgnoresStaleFencingResult(t *testing.T) {
	parallel(t)
	for name, seesLoss := range namedVariants(t, map[string]bool{"control": true, "quorum is never seen to be lost": false}) {
		t.Run(name, func(t *testing.T) {
			c, dc, witness, host := idleDCCluster(t)
			c.crash(host.i)
			c.runFor(20 * time.Second)
			c.wantFencings(host.name, 1)

			dc.inGroup, dc.noBus = seesLoss, !seesLoss
			c.split(map[int]int{dc.i: 1})
			c.runFor(10 * time.Second)
			c.bootBeside(host)
			c.split(map[int]int{dc.i: 1, host.i: 2})
			c.runFor(10 * time.Second)

			c.part = map[int]int{host.i: 2}
			dc.inGroup, dc.noBus = true, false
			c.adoptCIB(dc, witness)
			c.membership()
			if !seesLoss {
				// The witness node comes from another ring, so the process group reports that the witness has both
				// left and joined.
				dc.deliverLater("group", 0, step.ConfigChange{Change: &messaging.ConfigChange{
					Ring:    messaging.RingID{Rep: 1, Seq: c.ring},
					Members: dc.known(),
					Left:    []messaging.MemberChange{{Member: witness.member, Reason: messaging.ReasonNodeDown}},
					Joined:  []messaging.MemberChange{{Member: witness.member, Reason: messaging.ReasonJoin}},
				}})
			}
			c.runFor(time.Minute)
			c.wantFencings(host.name, 2)
		})
	}
}

// This test checks that a new DC does not apply the late result of a fencing to a target that has rebooted in the
// meantime.
//
// Node5 is fenced by a slow fence device and reboots. During that time, the controller of node2 hangs. The
// controller then reads all its queued messages at once, and node2 becomes the DC before the device reports its
// result. Node5 is then lost again, and must be fenced a second time.
func TestDCIgnoresAStaleFencingResultAfterItsControllerHangs(t *testing.T) {
	parallel(t)
	for name, hangs := range namedVariants(t, map[string]time.Duration{"control": 0, "next DC hangs": 15 * time.Second}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 5, fencedConfig())
			for i := range c.nodes {
				c.boot(i)
				c.runFor(100 * time.Millisecond)
			}
			dc, next, target := c.nodes[0], c.nodes[1], c.nodes[4]
			c.awaitRecovery(time.Minute)
			c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="node4" score="1000"/>`)
			c.prefer(target)
			c.fenceAnswerDelay = 40 * time.Second
			c.crash(target.i)
			c.waitFor("the loss", time.Minute, func() bool { return len(next.known()) == 4 })
			c.dropMessage = func(_, to *simNode, m *wire.Message) bool {
				if to == next && m.FenceRun != nil && hangs > 0 {
					next.delayRingInput(hangs)
					hangs = 0
				}
				return false
			}
			c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
			c.runFor(10 * time.Second)
			c.boot(target.i)
			c.runFor(10 * time.Second)
			c.killCRM(dc.i, 100*time.Millisecond)
			c.runFor(7 * time.Second)
			c.fenceAnswerDelay = 0
			c.split(map[int]int{target.i: 1})
			target.delayRingInput(time.Hour) // The node hangs, so it does not stop its resources.
			c.runFor(time.Minute)
			c.wantFencings(target.name, 2)
		})
	}
}

// This test checks that a DC ignores the outdated result of a fencing after a loss of quorum. The DC begins a
// fencing, and is isolated while it waits for a slow fence device. Meanwhile, the fencing target boots, takes over
// r0 and is lost again. The device reports its result after the DC has regained quorum. The DC must fence the
// target again.
func TestStaleFencingResultIsIgnoredAfterQuorumReturns(t *testing.T) {
	parallel(t)
	c, dc, witness, host := idleDCCluster(t)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.fenceAnswerDelay = 50 * time.Second
	c.crash(host.i)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[host.name] > 0 })
	c.runFor(time.Second)
	c.fenceAnswerDelay = 0
	c.split(map[int]int{dc.i: 1})
	c.runFor(5 * time.Second)
	c.bootBeside(host)
	c.split(map[int]int{dc.i: 1, host.i: 2})
	c.runFor(5 * time.Second)

	before := c.fenced[host.name]
	c.part = map[int]int{host.i: 2}
	c.adoptCIB(dc, witness)
	c.membership()
	c.runFor(2 * time.Minute)
	c.wantFencings(host.name, before+1)
}
