// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
)

// bootWithoutController boots a machine with a messaging daemon but no controller, as if only
// the corosync unit were enabled.
func (c *cluster) bootWithoutController(i int) {
	n := c.nodes[i]
	c.tracef("%s boots without its controller", n.name)
	n.up, n.crm = true, false
	n.gen++
	for _, o := range c.nodes {
		if o != n && o.up && o.root != nil && c.part[o.i] == c.part[i] {
			n.root, n.table = o.root, o.table
		}
	}
	n.lrm = newSimLRM(n)
	c.membership()
}

// The scheduler starts nothing until every node in the ring has joined and been probed. A node whose controller
// never starts must not block the cluster forever.
func TestNodeWithoutAControllerDoesNotBlockStarts(t *testing.T) {
	for _, config := range []string{unfencedConfig(), fencedConfig()} {
		c := formedCluster(t, 2400, config)
		n := c.nodes[(c.dc().i+1)%3]
		c.crash(n.i)
		c.waitFor("failover", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.bootWithoutController(n.i)
		c.runFor(5 * time.Second)
		c.configure("resources", `<resources><primitive id="new" class="ocf" provider="pacemaker" type="Dummy"/></resources>`)
		if took := c.waitFor("start", 2*time.Minute, c.runsOnce("new")); took > 30*time.Second {
			c.fatalf("it took %v", took)
		}
	}
}

// A machine keeps running after its fencing if the device only cuts it off or reports a false success. The node
// then stops its resources and leaves, and the other nodes start them.
func TestFencedNodeStopsItsResourcesIfStillRunning(t *testing.T) {
	for seed := range uint64(6) {
		c := formedCluster(t, 2300+seed, fencedConfig())
		c.devicesLie = true
		target := c.nodes[c.runningOn("r0")[4]-'1']
		c.dc().handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "off", Timeout: time.Minute})
		c.waitFor("failover", time.Minute, func() bool { on := c.runningOn("r0"); return on != "" && on != target.name && c.isIdle() })
		if target.lrm.active["r0"] {
			c.fatalf("%s still runs r0", target.name)
		}
	}
}

// The whole cluster starts, except for one controller. The resources on that machine are unknown, so it is fenced
// before anything starts, as if it were not in the ring.
func TestNodeWithoutAControllerIsFencedAtStartup(t *testing.T) {
	config := strings.Replace(fencedConfig(), "<nodes/>", `<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>`, 1)
	c := newCluster(t, 2410, 3, config)
	c.boot(0)
	c.boot(1)
	c.bootWithoutController(2)
	c.nodes[2].lrm.active["r0"] = true
	c.check.start("r0", "node3")
	took := c.waitFor("start", 2*time.Minute, func() bool { return c.isIdle() && c.allRunning() && c.runningOn("r0") != "node3" })
	if c.fenced["node3"] != 1 || took > 30*time.Second {
		c.fatalf("node3 was fenced %d times, and it took %v", c.fenced["node3"], took)
	}
}

// A fenced node that cannot stop a resource resets its machine.
func TestFencedNodeResetsItselfAfterAFailedStop(t *testing.T) {
	for seed := range uint64(4) {
		c := formedCluster(t, 2420+seed, fencedConfig())
		c.devicesLie = true
		on := c.runningOn("r0")
		if seed%2 == 0 {
			c.failures["r0 stop "+on] = 1
		} else {
			c.hangs["r0 stop "+on] = true
		}
		c.dc().handleEvent(step.Fence{Token: 7777, Node: on, Action: "off", Timeout: time.Minute})
		c.waitFor("failover", time.Minute, func() bool { now := c.runningOn("r0"); return now != "" && now != on && c.isIdle() })
		if c.resets != 1 {
			c.fatalf("%d resets", c.resets)
		}
	}
}

// A node without a controller cannot stop its own resources. If a fence device reports success for such a node, the
// cluster must not consider the node fenced until it has left the ring.
func TestFencingIsUnconfirmedWhileTheNodeIsInTheRing(t *testing.T) {
	c := formedCluster(t, 2430, fencedConfig())
	c.devicesLie = true
	n := c.nodes[c.runningOn("r0")[4]-'1']
	c.killCRM(n.i, time.Hour)
	c.runFor(2 * time.Minute)
	if on := c.runningOn("r0"); on != n.name || c.countLogged("is still in the ring") == 0 {
		c.fatalf("r0 runs on %s", on)
	}
	c.devicesLie = false
	c.waitFor("failover", 2*time.Minute, func() bool { return c.isIdle() && c.allRunning() })
	if c.fenced[n.name] != 1 {
		c.fatalf("%s was fenced %d times", n.name, c.fenced[n.name])
	}
}

// withStorageFencing configures the fence device to cut nodes off from their disks and to
// unfence them.
func withStorageFencing(config string) string {
	return strings.Replace(config, `type="fence_sim">`, `type="fence_sim"><meta_attributes id="fm"><nvpair id="fm1" name="provides" value="unfencing"/></meta_attributes>`, 1)
}

// A device that cuts a node off from its disks has fenced the node, although the machine
// keeps running. The test covers three cases: the node's controller stops all resources,
// fails to stop them, or is not running.
func TestResourcesRecoverAfterStorageFencing(t *testing.T) {
	config := withStorageFencing(fencedConfig())
	for _, how := range []string{"stops", "hangs", "has no controller"} {
		c := newCluster(t, 2450, 3, config)
		for i := range c.nodes {
			c.boot(i)
		}
		c.waitFor("start", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
		n := c.nodes[c.runningOn("r0")[4]-'1']
		c.hangs["r0 stop "+n.name] = how == "hangs"
		if how == "has no controller" {
			c.killCRM(n.i, time.Hour)
		} else {
			c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "off", Timeout: time.Minute})
		}
		took := c.waitFor("failover", 2*time.Minute, func() bool { return c.isIdle() && c.allRunning() && c.runningOn("r0") != n.name })
		if how == "has no controller" {
			n.startCRM() // The new controller learns of the fencing and stops the node's resources.
			c.runFor(10 * time.Second)
			if len(n.lrm.active) > 0 || !errors.Is(n.exited, local.ErrFenced) {
				c.fatalf("%s has %v, and its controller ended with %v", n.name, n.lrm.active, n.exited)
			}
		}
		if c.fenced[n.name] != 1 || took > 45*time.Second || how != "hangs" && took > 5*time.Second {
			c.fatalf("%s %s: it took %v, and it was fenced %d times", n.name, how, took, c.fenced[n.name])
		}
	}
}

// An administrator can set node-pending-timeout to have a node fenced if its controller
// does not start.
func TestPendingNodeIsFencedAfterTheTimeout(t *testing.T) {
	c := formedCluster(t, 2460, strings.Replace(fencedConfig(), `<nvpair id="o1"`, `<nvpair id="o9" name="node-pending-timeout" value="1min"/><nvpair id="o1"`, 1))
	n := c.nodes[(c.dc().i+1)%3]
	c.crash(n.i)
	c.waitFor("failover", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	c.bootWithoutController(n.i)
	c.runFor(55 * time.Second)
	if c.fenced[n.name] != 1 {
		c.fatalf("%s was fenced %d times before the timeout", n.name, c.fenced[n.name])
	}
	c.waitFor("fencing", 10*time.Second, func() bool { return c.fenced[n.name] == 2 })
	c.waitFor("rest", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
}
