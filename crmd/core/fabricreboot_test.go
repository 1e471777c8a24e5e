// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// failStopOn makes the stop of r0 fail once on a node, and waits until the node's fencing is pending.
func (c *cluster) failStopOn(n *simNode) {
	c.t.Helper()
	c.modify("constraints", `<rsc_location id="here" rsc="r0" node="`+n.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.failures["r0 stop "+n.name] = 1
	c.modify("constraints", `<rsc_location id="here" rsc="r0" node="`+n.name+`" score="-INFINITY"/>`)
	c.waitFor("fencing", 10*time.Second, c.isFencing)
	delete(c.failures, "r0 stop "+n.name)
}

// This test checks that a storage fencing is canceled if the target reboots and rejoins during the fence device's
// delay. The cause of the fencing is a failed stop. The reboot has stopped the resource, and the fence agent has
// not started yet, so the fencing is unnecessary and can be canceled.
func TestDelayedStorageFencingIsCanceledIfTargetReboots(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, withStorageFencing(fencedConfig())).bootAndSettle()
	c.configure("resources", deviceParameter("pcmk_delay_base", "60s"))
	n := c.nodes[(c.dc().i+1)%3]
	c.failStopOn(n)
	c.crash(n.i)
	c.runFor(10 * time.Second)
	c.boot(n.i)
	c.waitFor("join", 10*time.Second, n.core.node.Joined)
	c.runFor(2 * time.Minute)
	c.wantFencings(n.name, 0)
}

// This test checks that a DC cancels a delayed storage fencing when it loses quorum. A stop fails on one node, and
// the cluster splits during the fence device's delay, with the DC in the minority. The node must be fenced only
// once, by the majority.
func TestMinorityCancelsDelayedFencingAfterFailedStop(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 5, withStorageFencing(fencedConfig())).bootAndSettle()
	dc := c.dc()
	other, n := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
	c.configure("resources", deviceParameter("pcmk_delay_base", "60s"))
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
	c.failStopOn(n)
	c.runFor(time.Second)
	c.split(map[int]int{dc.i: 1, other.i: 1})
	c.runFor(3 * time.Minute)
	c.wantFencings(n.name, 1)
}

// This test checks that a minority partition does not repeat a fencing that the majority has completed. A stop fails on
// one node, the fence device hangs, and the cluster splits with the DC in the minority. The node on which the stop
// failed is the fencing target. The majority fences the target, which reboots and returns to service.
//
// With some seeds, the target is also the DC of the majority, and goes down before it has handed over the DC role. The
// other nodes of the majority then lose quorum before they have recorded the fencing. They regain quorum when the
// fenced node has rebooted. The new DC must then wait for the controller of the rebooted node to join. It must not
// fence that node again for the old stop failure.
func TestMinorityDoesNotRepeatFencingAfterFailedStop(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, uint64(10)) {
		seed := i + 1
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { fenceForFailedStopAcrossSplit(t, seed) })
	}
}

func fenceForFailedStopAcrossSplit(t *testing.T, seed uint64) {
	c := newCluster(t, seed, 5, withStorageFencing(fencedConfig())).bootAndSettle()
	dc := c.dc()
	other, n := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
	c.deadDevice = "fence"
	c.failStopOn(n)
	c.runFor(time.Second)
	c.deadDevice = ""
	c.split(map[int]int{dc.i: 1, other.i: 1})
	// Node n is both the DC and the fencing target. Make it crash right after it has announced the result of its own
	// fencing. Drop all its other messages, so that it cannot begin an election first.
	c.dropMessage = func(from, _ *simNode, m *wire.Message) bool {
		return from == n && c.fenced[n.name] > 0 && m.FenceEvent == nil
	}
	c.waitFor("the fencing by the majority", 20*time.Second, func() bool { return c.fenced[n.name] == 1 })
	c.runFor(5 * time.Millisecond)
	c.crash(n.i)
	c.dropMessage = nil
	c.runFor(5 * time.Second)
	c.bootWithoutController(n.i)
	c.runFor(500 * time.Millisecond)
	n.startCRM()
	c.waitFor("join", 20*time.Second, n.core.node.Joined)
	c.runFor(2 * time.Minute)
	c.wantFencings(n.name, 1)
}
