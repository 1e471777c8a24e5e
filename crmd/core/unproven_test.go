// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// The tests in this file check that the cluster does not consider an absent node to be down merely because the
// node has an entry in the status section.

// wantR0ToWaitForFencing checks that r0 starts on another node only after node3 has been fenced. The caller must
// have made the fence device fail. The method repairs the device after 20 s.
func (c *cluster) wantR0ToWaitForFencing() {
	c.t.Helper()
	c.runFor(20 * time.Second)
	if on := c.runningOn("r0"); on != "" && on != "node3" {
		c.fatalf("r0 runs on %s although node3 was not fenced", on)
	}
	c.fenceOK = func(string) bool { return true }
	c.waitFor("recovery", 3*time.Minute, func() bool { return c.fenced["node3"] == 1 && c.allRunning() })
}

func TestTerminateAttributeDoesNotCountAsFencing(t *testing.T) {
	parallel(t)
	withControl(t, "terminate is set", func(t *testing.T, requested bool) {
		c := formedOnNode3(t, 2)
		c.fenceOK = func(string) bool { return false }
		c.slow["r0 monitor"] = 5 * time.Second
		c.startRefresh("r0")
		c.runFor(time.Second)
		c.split(map[int]int{2: 1})
		if c.runFor(10 * time.Second); requested {
			c.setAttr("node3", "terminate", "true")
		}
		c.wantR0ToWaitForFencing()
	})
}

func TestStartupFencingAlsoAppliesToNodesWithAStatusEntry(t *testing.T) {
	parallel(t)
	for name, touch := range namedVariants(t, map[string]func(c *cluster){
		"control":             func(*cluster) {},
		"an attribute is set": func(c *cluster) { c.setAttr("node3", "standby", "on") },
		"it visits the ring": func(c *cluster) {
			c.killCRM(2, time.Hour)
			c.part = map[int]int{}
			c.membership()
			c.runFor(time.Second)
			c.split(map[int]int{2: 1})
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := formedOnNode3(t, 2)
			c.fenceOK = func(string) bool { return false }
			c.killCRM(2, time.Hour)
			c.coldStartWithoutNode3()
			c.runFor(30 * time.Second)
			touch(c)
			c.wantR0ToWaitForFencing()
		})
	}
}

// withUnlistedNode returns a configuration with a node that corosync.conf does not list.
func withUnlistedNode() string {
	return strings.Replace(fencedConfig(), "<nodes/>", `<nodes><node id="4" uname="node4"/></nodes>`, 1)
}

func TestNodeOutsideTheNodelistIsFencedOnce(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, withUnlistedNode()).bootAndSettle()
	c.crashResource("r0")
	c.runFor(time.Minute)
	if len(c.fenceRuns) != 1 || !c.allRunning() {
		c.fatalf("the device ran %d times", len(c.fenceRuns))
	}
}

func TestNodeOutsideTheNodelistCanBeConfirmedDown(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, withUnlistedNode())
	c.fenceOK = func(string) bool { return false }
	for i := range c.nodes {
		c.boot(i)
	}
	c.runFor(time.Minute)
	c.dc().handleEvent(step.ConfirmFenced{Token: 7777, Node: "node4"})
	c.awaitRecovery(10 * time.Second)
}
