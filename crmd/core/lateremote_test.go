// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
)

// remoteBesideStorageFencing returns a cluster and its DC. The cluster nodes use storage fencing, and the remote
// node "far" is fenced by a power switch. The DC runs the power switch. The DC also has the oldest controller, so
// it keeps the DC role when partitions merge.
func remoteBesideStorageFencing(t *testing.T, size int) (c *cluster, dc *simNode) {
	t.Helper()
	c = newCluster(t, 1, size, fencedConfig()).withRemotes("")
	c.twoNode, c.reboots = size == 2, true
	c.config = strings.NewReplacer("node1 node2 node3 node4 node5 far", "far", "</resources>",
		`<primitive id="port" class="stonith" type="fence_disk"><instance_attributes id="pi">
<nvpair id="pi1" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive></resources>`).Replace(c.config)
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("resources on the remote nodes", time.Minute, c.isPlacedOnRemotes)
	dc = c.dc()
	for _, n := range c.nodes {
		if n != dc {
			c.runFor(5 * time.Second)
			c.killCRM(n.i, 100*time.Millisecond)
		}
	}
	c.runFor(5 * time.Second)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+dc.name+`" score="1000"/>
<rsc_location id="idle" rsc-pattern="r[0-9]|far|vm" node="`+dc.name+`" score="-INFINITY"/>`)
	c.runFor(20 * time.Second)
	return c, dc
}

// This test checks that a DC that returns from isolation does not apply an outdated fencing result to a remote
// node.
//
// The DC begins to fence the remote node, and is isolated while it waits for the slow power switch to answer. The
// other nodes complete the fencing, reconnect to the rebooted remote node and start r0 there. The partition then
// heals. Only after that does the power switch answer the DC's original request.
func TestRejoinedDCIgnoresAStaleFencingResultForARemoteNode(t *testing.T) {
	parallel(t)
	for name, size := range namedVariants(t, map[string]int{"three nodes": 3, "two_node": 2}) {
		t.Run(name, func(t *testing.T) {
			c, dc := remoteBesideStorageFencing(t, size)
			c.fenceAnswerDelay = 55 * time.Second
			dc.handleEvent(step.Fence{Token: 7777, Node: "far", Action: "reboot"})
			c.waitFor("the device", time.Minute, func() bool { return c.fenced["far"] > 0 })
			c.fenceAnswerDelay = 0
			c.fenceFailsOn(dc)
			c.split(map[int]int{dc.i: 1})
			c.runFor(10 * time.Second)
			other := c.nodes[(dc.i+1)%size]
			other.write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpModify, Section: "constraints", Data: []byte(`<rsc_location id="runner" score="0"/>`)})
			})
			c.waitFor("r0 on the rebooted node", 35*time.Second, func() bool { return c.runningOn("r0") == "far" })
			c.runFor(2 * time.Second)
			c.dropMessage = nil
			c.heal()
			// The simulation reports an error if r0 starts on a second node while r0 is still running on the remote
			// node.
			c.runFor(3 * time.Minute)
		})
	}
}

// fenceFailsOn keeps a node from running any more fence devices.
func (c *cluster) fenceFailsOn(n *simNode) {
	c.dropMessage = func(_, to *simNode, m *wire.Message) bool { return to == n && m.FenceRun != nil }
}

// announceAsFormerDC makes a node announce a successful fencing that is unknown to all other nodes. This imitates the
// former DC of another partition, when a fence device answers that DC just as the partitions merge.
func (c *cluster) announceAsFormerDC(from *simNode, target string) {
	c.send(from, &wire.Message{FenceEvent: &wire.FenceEvent{
		ID: "old", Target: target, Action: "reboot", Device: "fence", Client: "stonith_admin", Origin: from.name,
		Delegate: from.name, State: fencing.StateSuccess,
	}})
}

// This test checks that a connected remote node keeps its resources when the DC of another partition announces an
// old fencing result for that remote node.
func TestConnectedRemoteNodeIgnoresStaleFencingResult(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.announceAsFormerDC(c.nodes[(c.dc().i+1)%3], "far")
	// The simulation reports an error if r0 starts on a second node while r0 is still running on the remote node.
	c.runFor(time.Minute)
	if !c.isPlacedOnRemotes() {
		c.fatalf("r0 runs on %q", c.runningOn("r0"))
	}
}

// This test checks that the loss of a member is not mistaken for the effect of an old fencing.
// An old, successful fencing result for the member arrives from another partition. The result
// has no boot ID, so the cluster cannot tell that it is outdated. The member is then isolated
// before it has stopped its resources. The cluster must not conclude that the member is down,
// and must fence it.
func TestLostNodeIsFencedDespiteAStaleFencingResult(t *testing.T) {
	parallel(t)
	for name, config := range namedVariants(t, map[string]string{"power": fencedConfig(), "storage": withStorageFencing(fencedConfig())}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 3, config).bootAndSettle()
			former, host := c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3]
			c.modify("constraints", `<rsc_location id="here" rsc="r0" node="`+host.name+`" score="1000"/>`)
			c.runFor(10 * time.Second)
			c.slow["r0 stop"] = 15 * time.Second
			c.announceAsFormerDC(former, host.name)
			c.runFor(time.Second)
			c.split(map[int]int{host.i: 1})
			c.runFor(time.Minute)
			c.wantFencings(host.name, 1)
		})
	}
}
