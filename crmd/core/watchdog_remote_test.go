// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// pairWithRemote returns a two-node cluster with watchdogs, a quorum device and the remote node "far". The
// connection to far runs on node2 if onNode2 is true, and on node1 otherwise. The resource r0 runs on node1, and
// far is the second choice for r0.
func pairWithRemote(t *testing.T, onNode2 bool) *devicePair {
	holder := map[bool]string{false: "node1", true: "node2"}[onNode2]
	c := newDevicePair(t, watchdogConfig())
	c.addRemote("far", "")
	c.modify("resources", `<primitive id="far" class="ocf" provider="pacemaker" type="remote">
<operations><op id="far-m" name="monitor" interval="20s" timeout="10s"/></operations></primitive>
<primitive id="fence" class="stonith" type="fence_sim"><instance_attributes id="fi">
<nvpair id="fi1" name="pcmk_host_list" value="far"/></instance_attributes></primitive>`)
	c.modify("constraints", `<rsc_location id="spare" rsc="r0" node="far" score="500"/>
<rsc_location id="holder" rsc="far" node="`+holder+`" score="500"/>`)
	c.runFor(time.Minute)
	return c
}

// This test checks that a node that regains quorum does not trust its old copy of a remote node's operation
// history.
//
// Node1 is isolated and stops its resources in time, so its watchdog does not reset it. Node2 starts r0 on the
// remote node, and node2 then crashes. Node1 regains quorum with a status section that shows r0 as stopped on the
// remote node. The simulation fails the test if r0 runs on two nodes.
func TestNodeThatRegainsQuorumDistrustsOldStatusOfRemoteNodes(t *testing.T) {
	parallel(t)
	for name, regainQuorum := range namedVariants(t, map[string]func(*devicePair){
		"remote node is reachable":   func(*devicePair) {},
		"remote node is unreachable": func(c *devicePair) { c.cutRemote(c.remote("far"), time.Hour) },
		"peer reboots and rejoins": func(c *devicePair) {
			c.part = map[int]int{}
			c.boot(1)
		},
	}) {
		for _, state := range variants(t, []string{"connected to node1", "connected to node2", "disconnected"}) {
			if state == "disconnected" && name == "peer reboots and rejoins" {
				// Skip this case. It depends on the code that merges two CIBs, and the simulation does not run that
				// code.
				continue
			}
			t.Run(name+"/"+state, func(t *testing.T) {
				c := pairWithRemote(t, state == "connected to node2")
				if state == "disconnected" { // Node1 closes the idle connection before node2 takes it over.
					c.modify("constraints", `<rsc_location id="no1" rsc="r1" node="far" score="-INFINITY"/>
<rsc_location id="no2" rsc="r2" node="far" score="-INFINITY"/>`)
					c.runFor(10 * time.Second)
				} else { // Node2 takes the connection over before node1 can close it.
					c.slow["r1 stop"], c.slow["r2 stop"] = time.Second/2, time.Second/2
				}
				c.winner = c.nodes[1]
				c.split(map[int]int{1: 1})
				c.waitFor("the takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == "far" })
				c.runFor(time.Minute)
				c.crash(1)
				c.runFor(2 * time.Second)
				c.winner = c.nodes[0]
				regainQuorum(c)
				c.membership()
				if c.runFor(3 * time.Minute); c.runningOn("r0") != "node1" || c.resets > 0 {
					c.fatalf("r0 runs on %q after %d resets", c.runningOn("r0"), c.resets)
				}
			})
		}
	}
}

// This test checks that a remote node that is down does not block the recovery of resources. Node1 loses the
// quorum device's vote for a minute and then regains it. During that minute, another partition could have started
// resources on the remote node. Node1 must therefore fence the remote node again.
func TestOfflineRemoteNodeDoesNotBlockRecovery(t *testing.T) {
	parallel(t)
	c := pairWithRemote(t, false)
	c.crashRemote(c.remote("far"))
	c.runFor(5 * time.Minute)
	c.crash(1)
	c.runFor(time.Minute)
	before := c.fenced["far"]
	c.winner = c.nodes[1]
	c.membership()
	c.runFor(time.Minute)
	c.winner = c.nodes[0]
	c.membership()
	c.waitFor("recovery", 2*time.Minute, c.allRunning)
	if c.runFor(5 * time.Minute); !c.isIdle() || c.resets > 0 || c.fenced["far"] != before+1 {
		c.fatalf("%d resets; the remote node was fenced %d more times", c.resets, c.fenced["far"]-before)
	}
}
