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

// A node is to be fenced from storage after a failed stop, but it reboots and rejoins during the fence device's
// delay. The fencing must be canceled, because the reboot has stopped the resource and the fence agent has not
// started yet.
func TestDelayedStorageFencingIsCanceledAfterAReboot(t *testing.T) {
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

// A stop fails, and the DC ends up in a minority during the delay of a storage fence device. Only the
// majority may fence the node.
func TestMinorityCancelsDelayedFencingAfterFailedStop(t *testing.T) {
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

// A stop fails, the fence device hangs, and the DC ends up in a minority. The majority fences the node, which reboots
// and returns to service. The minority must not fence the node again.
//
// With some seeds, the fenced node is the majority's DC, and it crashes before it has handed over that role. The
// remaining nodes then lose quorum before the fencing is recorded. When the rebooted node restores quorum, the new DC
// must wait for that node's controller to join, instead of fencing the node again for the old failed stop.
func TestMinorityDoesNotRepeatTheFencingForAFailedStop(t *testing.T) {
	for seed := uint64(1); seed <= 10; seed++ {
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
	// The node crashes after it has announced its own fencing, but before it can begin an election.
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
