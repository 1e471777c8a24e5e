// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a node cancels a delayed fencing when the node loses quorum. The target asks to be fenced
// because its executor is down. A second node is chosen to run the fence device, and is isolated during the fencing
// delay. From then on, the second node cannot see whether the target has recovered.
func TestMinorityCancelsDelayedFencingAfterDaemonOutage(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 5, fencedConfig()).bootAndSettle()
	n := c.nodeRunning("r1")
	runner := c.nodes[(n.i+1)%5]
	c.configure("resources", deviceParameter("pcmk_delay_base", "60s"))
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	n.handleEvent(step.DaemonLost{Daemon: step.ExecutorDaemon})
	c.waitFor("fencing", time.Minute, c.isFencing)
	c.runFor(time.Second)
	c.split(map[int]int{runner.i: 1})
	n.handleEvent(step.DaemonBack{Daemon: step.ExecutorDaemon})
	if c.runFor(2 * time.Second); !n.crm {
		n.startCRM()
	}
	c.runFor(3 * time.Minute)
	c.wantFencings(n.name, 0)
}

// isolateRunner configures a long delay for the fence device and places the device on the given node. It then
// calls request, which must cause a fencing, and isolates the given node during the delay.
func (c *cluster) isolateRunner(runner *simNode, request func()) {
	c.t.Helper()
	c.configure("resources", deviceParameter("pcmk_delay_base", "60s"))
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="1000"/>`)
	c.runFor(5 * time.Second)
	request()
	c.waitFor("fencing", 2*time.Minute, c.isFencing)
	c.runFor(time.Second)
	c.split(map[int]int{runner.i: 1})
	c.runFor(3 * time.Minute)
}

// wantNoRunBy fails the test if the node has started a fence agent.
func (c *cluster) wantNoRunBy(runner *simNode) {
	c.t.Helper()
	for _, e := range c.fenceRuns {
		if e.Run.To == runner.id {
			c.fatalf("%s fenced %s without quorum", runner.name, e.Run.Target)
		}
	}
}

func TestDelayedFencingIsCanceledIfRequesterIsUnreachable(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"reboot", "off"}) {
		c := newCluster(t, 1, 5, fencedConfig()).bootAndSettle()
		dc := c.dc()
		runner, n := c.nodes[(dc.i+1)%5], c.nodes[(dc.i+2)%5]
		c.isolateRunner(runner, func() { dc.handleEvent(step.Fence{Token: 7777, Node: n.name, Action: action}) })
		c.wantNoRunBy(runner)
		c.wantFencings(n.name, 1)
	}
}

func TestMinorityCancelsDelayedFencingOfRemoteNode(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	runner := c.nodes[(c.dc().i+1)%3]
	c.isolateRunner(runner, func() { c.crashRemote(c.remote("far")) })
	c.wantNoRunBy(runner)
}
