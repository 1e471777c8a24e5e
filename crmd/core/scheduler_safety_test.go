// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func (c *cluster) nodeRunning(rsc string) *simNode { return c.nodes[c.runningOn(rsc)[4]-'1'] }

func TestResourceIsRecoveredWhenMigrationTargetShutsDown(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, strings.Replace(fencedConfig(), `<operations><op id="r2m"`,
		`<meta_attributes id="r2a"><nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes>
		<operations><op id="r2m"`, 1))
	c.bootAndSettle()
	c.modify("constraints", `<rsc_location id="from" rsc="r2" node="node3" score="100"/>`)
	c.runFor(10 * time.Second)
	c.slow["r2 migrate_to"] = 10 * time.Second
	// Make r2 behave like a virtual machine: it becomes active on the target node as soon as it has left the
	// source node.
	var arrive func()
	arrive = func() {
		if c.nodes[2].lrm.active["r2"] {
			c.after(time.Millisecond, arrive)
			return
		}
		c.nodes[1].lrm.active["r2"] = true
		c.check.start("r2", "node2")
	}
	arrive()
	c.modify("constraints", `<rsc_location id="to" rsc="r2" node="node2" score="1000"/>`)
	c.runFor(3 * time.Second)
	c.requestShutdown(1)
	c.waitFor("recovery", time.Minute, c.runsOnce("r2"))
	c.runFor(time.Minute)
}

func TestResourceWithInfinitePriorityWaitsForFencing(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 4, strings.Replace(fencedConfig(), `<operations><op id="r0m"`,
		`<meta_attributes id="p"><nvpair id="p1" name="priority" value="INFINITY"/></meta_attributes>
		<operations><op id="r0m"`, 1))
	c.fenceOK = func(string) bool { return false }
	c.crash(c.nodeRunning("r0").i)
	c.runFor(10 * time.Second)
	c.fenceOK = func(string) bool { return true }
	c.waitFor("recovery", time.Hour, c.allRunning)
}

func TestMonitorFailureIsCountedAfterClockJump(t *testing.T) {
	parallel(t)
	defer func(was time.Time) { epoch = was }(epoch)
	c := formedCluster(t, 9, fencedConfig())
	c.runFor(time.Minute)
	epoch = epoch.Add(-time.Hour)
	c.crashResource("r0")
	c.waitFor("recovery", 5*time.Minute, c.runsOnce("r0"))
}

func TestResourceRecoversIfARemoteNodeAndItsConnectionHostBothCrash(t *testing.T) {
	parallel(t)
	c, far := formedWithRemotes(t, 1, reconnects)
	holder := c.nodes[c.holderOf(far)]
	c.modify("constraints", `<rsc_location id="l0" node="`+holder.name+`"/>`)
	c.runFor(time.Minute)
	c.crash(holder.i)
	c.crashRemote(far)
	c.waitFor("recovery of r0", 2*time.Minute, c.runsOnce("r0"))
}

func TestRemoteNodeIsNotFencedNeedlessly(t *testing.T) {
	parallel(t)
	check := func(c *cluster, most int) {
		c.runFor(5 * time.Minute)
		if c.fenced["far"] > most {
			c.fatalf("fenced: %v", c.fenced)
		}
	}
	t.Run("never connected", func(t *testing.T) {
		c := newCluster(t, 1, 3, fencedConfig()).withRemotes(reconnects)
		c.crashRemote(c.remote("far"))
		for i := range c.nodes {
			c.boot(i)
		}
		check(c, 0)
	})
	t.Run("shut down", func(t *testing.T) {
		c, far := formedWithRemotes(t, 1, "")
		far.far.leaves = true
		check(c, 0)
	})
	t.Run("already fenced", func(t *testing.T) {
		c, far := formedWithRemotes(t, 1, "")
		c.crashRemote(far)
		check(c, 1)
	})
}
