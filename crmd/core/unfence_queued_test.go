// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a DC does not run an outdated, queued unfencing when it returns from isolation. Node1, the
// DC, queues the unfencing of node5 and is then isolated. The other nodes unfence node5 and start r0 there. Node5
// is then lost, and the other nodes fence it from storage. The simulation fails the test if node5 regains access
// to its disks after node1 returns.
func TestQueuedUnfencingDoesNotUndoFencingByMajority(t *testing.T) {
	parallel(t)
	config := regexp.MustCompile(`<operations>.*</operations>`).ReplaceAllString(withStorageFencing(fencedConfig()), "")
	c := newCluster(t, 1, 5, config)
	for i := range c.nodes {
		c.boot(i)
		c.runFor(time.Second)
	}
	dc, witness, host := c.nodes[0], c.nodes[1], c.nodes[4]
	c.awaitRecovery(time.Minute)
	c.modify("constraints", `<rsc_location id="idle" rsc-pattern="r[0-9]" node="node1" score="-INFINITY"/>`)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="node1" score="1000"/>`)
	c.prefer(host)

	c.deadDevice = "fence"
	dc.handleEvent(step.Fence{Token: 7777, Node: witness.name, Action: "on"})
	c.runFor(time.Second)
	c.deadDevice = ""
	host.write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: host.name, Name: "#node-unfenced", Value: "0"})
	})
	c.runFor(3 * time.Second)
	c.split(map[int]int{dc.i: 1})
	c.runFor(20 * time.Second)
	if c.runningOn("r0") != host.name {
		c.fatalf("r0 runs on %q", c.runningOn("r0"))
	}

	c.split(map[int]int{dc.i: 1, host.i: 2})
	host.delayRingInput(time.Hour) // The node hangs, so it does not stop its resources.
	c.runFor(10 * time.Second)
	c.wantFencings(host.name, 1)
	before := c.unfencings(host)
	c.part = map[int]int{host.i: 2}
	c.adoptCIB(dc, witness)
	c.membership()
	c.runFor(3 * time.Minute)
	if c.unfencings(host) != before {
		c.fatalf("the lost node was unfenced")
	}
}
