// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// changeOptionWithoutNode2 returns a two-node cluster with a quorum device. The function isolates the idle node2
// and then changes a cluster option on node1, so node2 misses the change. If interrupted is true, node1 then loses
// the device's vote for long enough to stop its resources, and regains the vote afterward.
func changeOptionWithoutNode2(t *testing.T, name, value string, interrupted bool) *devicePair {
	t.Helper()
	c := newDevicePair(t, watchdogConfig())
	for _, r := range all {
		c.modify("constraints", `<rsc_location id="home-`+r+`" rsc="`+r+`" node="node1" score="1000"/>`)
	}
	c.runFor(10 * time.Second)
	c.split(map[int]int{1: 1})
	c.runFor(time.Minute)
	c.nodes[0].changeOption(name, value)
	c.runFor(10 * time.Second)
	if interrupted {
		c.winner = &simNode{}
		c.membership()
		c.runFor(3 * time.Second)
		c.winner = c.nodes[0]
		c.membership()
	}
	c.waitFor("start", 5*time.Minute, c.allRunning)
	if c.runFor(10 * time.Second); c.resets > 0 {
		c.fatalf("a node was reset")
	}
	return c
}

// This test checks that node1 keeps its old watchdog timeout as long as the isolated node2 has not seen the new
// timeout. If node2 gets the quorum device's vote, node2 waits only for the old timeout before it takes over the
// resources. The simulation fails the test if a resource runs on both nodes.
func TestWatchdogKeepsOldTimeoutIfPeerMissedChange(t *testing.T) {
	parallel(t)
	for _, timeout := range variants(t, []string{"120s", "0"}) {
		for _, interrupted := range variants(t, []bool{false, true}) {
			t.Run(fmt.Sprintf("timeout %s interrupted %t", timeout, interrupted), func(t *testing.T) {
				c := changeOptionWithoutNode2(t, "stonith-watchdog-timeout", timeout, interrupted)
				c.killMessaging(0, time.Hour)
				c.winner = c.nodes[1]
				c.membership()
				c.waitFor("takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == "node2" })
			})
		}
	}
}

// This test checks that an administrator can force a single node to run the resources without quorum. Node1 has
// lost both node2 and the quorum device. The administrator disables watchdog fencing and sets
// no-quorum-policy=ignore. Node1 must not start anything yet, because node2 has missed the change and would still
// expect node1's watchdog to reset node1. The administrator then also sets stonith-enabled=false. Node1 must now
// start all resources and must not be reset.
func TestLoneNodeDisarmsWatchdogWhenFencingIsDisabled(t *testing.T) {
	parallel(t)
	c := newDevicePair(t, watchdogConfig())
	c.crash(1)
	c.runFor(time.Minute)
	c.winner = &simNode{}
	c.membership()
	c.runFor(10 * time.Second)
	c.nodes[0].changeOption("stonith-watchdog-timeout", "0")
	c.nodes[0].changeOption("no-quorum-policy", "ignore")
	c.runFor(time.Minute)
	if node := c.runningOn("r0"); node != "" {
		c.fatalf("r0 runs on %s without a watchdog", node)
	}
	c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set>`)
	if c.runFor(time.Minute); c.resets > 0 || !c.allRunning() {
		c.fatalf("%d resets; all resources run: %t", c.resets, c.allRunning())
	}
}
