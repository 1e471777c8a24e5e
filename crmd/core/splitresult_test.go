// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node reacts to being fenced even if it has already recorded the fencing operation as
// failed. The node is isolated while it is being fenced from storage, and therefore assumes that the operation has
// failed. The node rejoins, and the fence device then reports success. The node must stop its resources and leave
// the cluster.
func TestFencedNodeLeavesTheClusterEvenIfTheResultArrivesLate(t *testing.T) {
	parallel(t)
	c, dc, _, host := idleDCCluster(t)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.fenceAnswerDelay = 20 * time.Second
	c.failures["r0 stop "+host.name] = 1
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="`+host.name+`" score="-INFINITY"/>`)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[host.name] > 0 })
	clear(c.failures)
	c.split(map[int]int{host.i: 1})
	c.runFor(5 * time.Second)
	c.heal()
	c.runFor(2 * time.Minute)
	if host.lrm.active["r0"] || !errors.Is(host.exited, local.ErrFenced) {
		c.fatalf("%s ignores its fencing; it runs %v, and r0 was recovered on %s", host.name, host.lrm.active, c.runningOn("r0"))
	}
}

// This test checks that a DC that returns from isolation does not apply an outdated fencing result to a member.
// The DC is isolated while it waits for a slow fence device to answer. The other nodes complete the fencing, and
// the target reboots and runs r0 again. The partition then heals. Only after that does the fence device answer the
// DC's original request.
func TestRejoinedDCIgnoresAStaleFencingResultForAClusterNode(t *testing.T) {
	parallel(t)
	c, dc, _, host := idleDCCluster(t)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	c.fenceAnswerDelay = 50 * time.Second
	c.failures["r0 stop "+host.name] = 1
	c.modify("constraints", `<rsc_location id="at" rsc="r0" node="`+host.name+`" score="-INFINITY"/>`)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[host.name] > 0 })
	clear(c.failures)
	c.fenceAnswerDelay = 0
	c.split(map[int]int{dc.i: 1})
	c.runFor(5 * time.Second)
	c.crash(host.i)
	c.runFor(5 * time.Second)
	c.nodes[(dc.i+1)%3].write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpModify, Section: "constraints", Data: []byte(`<rsc_location id="at" score="1000"/>`)})
	})
	c.bootBeside(host)
	c.heal()
	c.runFor(3 * time.Minute) // The simulation fails the test if r0 starts while it runs on the target.
	if !c.allRunning() {
		c.fatalf("the resources were not recovered")
	}
}

// This test checks that a resent fencing result does not mark a rebooted target as down. A client requests a fencing,
// and the client's node is isolated before the result arrives. The target reboots and runs r0 again. When the client's
// node returns, it repeats the request, and the DC sends the old result once more.
func TestRetransmittedFencingResultDoesNotApplyToRebootedNode(t *testing.T) {
	parallel(t)
	for name, clears := range namedVariants(t, map[string]bool{"history is kept": false, "history is cleared": true}) {
		t.Run(name, func(t *testing.T) {
			c := diskCluster(t, 5, "stop")
			dc := c.dc()
			client, host := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
			c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>`)
			c.modify("constraints", `<rsc_location id="idle" rsc-pattern="r[0-9]" node="`+client.name+`" score="-INFINITY"/>`)
			c.prefer(host)
			c.runFor(5 * time.Second)
			// The controller with the longest uptime wins an election. Restart controllers so that the DC has the
			// longest uptime and the client's node has the second longest. As a result, the DC keeps its role when
			// the client's node returns from isolation. When the DC later shuts down, the client's node becomes
			// the DC.
			c.killCRM(client.i, 100*time.Millisecond)
			c.runFor(5 * time.Second)
			for _, n := range c.nodes {
				if n != dc && n != client {
					c.killCRM(n.i, 100*time.Millisecond)
					c.runFor(5 * time.Second)
				}
			}

			client.handleEvent(step.Fence{Token: 7777, Node: host.name, Action: "off", Timeout: 2 * time.Minute})
			c.runFor(50 * time.Millisecond)
			c.split(map[int]int{client.i: 1})
			c.waitFor("the isolated node's election", time.Minute, func() bool { return client.core.Status().DC == client.name })
			c.runFor(5 * time.Second)
			c.crash(host.i)
			c.runFor(10 * time.Second)
			if clears {
				dc.handleEvent(step.ClearFencing{Token: 7778})
			}
			c.bootBeside(host)
			c.heal()
			c.runFor(time.Minute)
			if err, answered := client.replies[7777]; !answered || err != nil {
				c.fatalf("the client was not told of the success: %v", err)
			}
			if !host.crm {
				c.fatalf("the new boot of %s has left the cluster: %v", host.name, host.exited)
			}

			dc.shutDown()
			c.waitFor("the next DC", time.Minute, func() bool { return c.dc() == client && c.isIdle() })
			before := c.fenced[host.name]
			c.split(map[int]int{host.i: 1})
			host.delayRingInput(time.Hour) // The node hangs, so it does not stop its resources.
			c.restartStack(dc.i)
			c.runFor(time.Minute)
			c.wantFencings(host.name, before+1)
		})
	}
}
