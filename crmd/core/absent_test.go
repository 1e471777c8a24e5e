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
	n.unusedGen = n.gen
	for _, o := range c.nodes {
		if o != n && o.up && o.root != nil && c.part[o.i] == c.part[i] {
			n.root, n.table = o.root, o.table
		}
	}
	n.lrm = newSimLRM(n)
	c.membership()
}

// This test checks that a node without a controller does not block resource starts forever. The scheduler normally
// starts nothing until every node in the ring has joined the DC and has been probed. In the test, a node crashes
// and then rejoins the ring without starting its controller. The test then adds a resource, which must start
// within 30 seconds.
func TestResourcesStartDespiteNodeWithoutController(t *testing.T) {
	parallel(t)
	for _, config := range variants(t, []string{unfencedConfig(), fencedConfig()}) {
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

// This test checks that a fenced node stops its own resources if its machine is still running. A machine keeps
// running if the fence device only blocks the machine's access to shared devices, or if the device falsely reports
// success. This test uses a false report. The fenced node must stop its resources and leave the cluster. The other
// nodes then start those resources.
func TestFencedButRunningNodeStopsItsResources(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(6)) {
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

// This test checks that startup fencing applies to a node that is in the ring but has no controller. All three
// machines boot, but node3 does not start its controller. The cluster cannot know which resources run on node3. It
// must therefore fence node3 before starting any resource, as if node3 were not in the ring.
func TestNodeWithoutControllerIsFencedAtStartup(t *testing.T) {
	parallel(t)
	config := strings.Replace(fencedConfig(), "<nodes/>",
		`<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>`, 1)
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

// This test checks that a fenced node resets its own machine if it cannot stop a resource. The fence device
// falsely reports success, so the node keeps running and tries to stop r0. The stop either fails or hangs.
func TestFencedNodeResetsItselfAfterFailedStop(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(4)) {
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

// This test checks that the cluster distrusts a successful fencing result if the target stays in the ring without
// a controller. The test kills the controller on the node that runs r0, and the fence device falsely reports
// success. Without a controller, the node cannot stop its own resources. The cluster must therefore not recover r0
// until the node has left the ring.
func TestFencingIsUnconfirmedWhileTargetStaysInRing(t *testing.T) {
	parallel(t)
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

// withStorageFencing returns the configuration with provides=unfencing set on the fence device. Such a device
// fences a node by cutting off the node's access to its disks, and unfences the node by restoring that access.
func withStorageFencing(config string) string {
	return strings.Replace(config, `type="fence_sim">`,
		`type="fence_sim"><meta_attributes id="fm"><nvpair id="fm1" name="provides" value="unfencing"/></meta_attributes>`, 1)
}

// This test checks that resources fail over after storage fencing, which cuts a node off from its disks but leaves
// the machine running. There are three cases. In the first, the controller of the fenced node stops all its
// resources. In the second, a stop hangs. In the third, the fenced node has no controller.
func TestResourcesRecoverAfterStorageFencing(t *testing.T) {
	parallel(t)
	config := withStorageFencing(fencedConfig())
	for _, how := range variants(t, []string{"stops", "hangs", "has no controller"}) {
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

// This test checks that a node is fenced if it joins the ring but its controller does not start within
// node-pending-timeout.
func TestPendingNodeIsFencedAfterTheTimeout(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2460, strings.Replace(fencedConfig(), `<nvpair id="o1"`,
		`<nvpair id="o9" name="node-pending-timeout" value="1min"/><nvpair id="o1"`, 1))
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
