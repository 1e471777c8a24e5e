// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

func (n *simNode) shutDown() { n.handleEvent(step.Shutdown{Token: 9999}) }

func (n *simNode) hasLeft() bool { _, ok := n.replies[9999]; return ok }

func (c *cluster) allLeft() bool {
	for _, n := range c.nodes {
		if n.up && !n.hasLeft() {
			return false
		}
	}
	return true
}

// This test checks that all nodes complete their shutdown if the nodes are shut down in quick succession. With
// such timing, a node's shutdown request can reach a DC that is already leaving the cluster.
func TestNodesCanShutDownInQuickSuccession(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(60)) {
		c := formedCluster(t, 700+seed, unfencedConfig())
		gap := time.Duration(seed) * 3 * time.Millisecond
		for i := range c.nodes {
			c.after(time.Duration(i)*gap, c.nodes[(i+int(seed))%3].shutDown)
		}
		c.waitFor("shutdown", 10*time.Second, c.allLeft)
		for _, n := range c.nodes {
			if len(n.lrm.active) > 0 || n.replies[9999] != nil {
				c.fatalf("%s left with %v active: %v", n.name, n.lrm.active, n.replies[9999])
			}
		}
	}
}

// This test checks that a node's shutdown request stays in force when the DC changes, even if the node that is
// shutting down becomes the new DC.
func TestShutdownRequestSurvivesChangeOfDC(t *testing.T) {
	parallel(t)
	for i := range 2 {
		c := formedCluster(t, 760+uint64(i), unfencedConfig())
		for _, r := range all {
			c.slow[r+" stop"] = 3 * time.Second
		}
		dc := c.dc()
		n := c.nodes[(dc.i+1+i)%3]
		n.shutDown()
		c.runFor(20 * time.Millisecond)
		c.crash(dc.i)
		c.waitFor("shutdown", 20*time.Second, n.hasLeft)
	}
}

// This test checks that a node sets its shutdown attribute again if the attribute disappears during the shutdown.
// That can happen when the CIB is replaced, for example.
func TestLostShutdownRequestIsRepeated(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 770, unfencedConfig())
	for _, r := range all {
		c.slow[r+" stop"] = 2 * time.Second
	}
	n := c.nodes[1]
	n.shutDown()
	c.runFor(20 * time.Millisecond)
	n.write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: n.name, Name: "shutdown", Delete: true})
	})
	c.waitFor("shutdown", 20*time.Second, n.hasLeft)
}

func TestLoneNodeShutsDownWithoutDelay(t *testing.T) {
	parallel(t)
	c := newCluster(t, 780, 3, unfencedConfig())
	c.boot(0)
	c.runFor(5 * time.Second)
	n := c.nodes[0]
	n.shutDown()
	c.waitFor("shutdown", time.Second, n.hasLeft)
	// A lone node must also shut down without delay if the shutdown is requested before the node has elected
	// itself as the DC.
	c = newCluster(t, 781, 3, unfencedConfig())
	c.boot(0)
	n = c.nodes[0]
	n.shutDown()
	c.waitFor("shutdown", 2*time.Second, n.hasLeft)
}

func (c *cluster) countLogged(text string) int {
	count := 0
	for _, l := range c.log {
		if strings.Contains(l, text) {
			count++
		}
	}
	return count
}

func TestBlockedShutdownLogsCauseAndTimesOut(t *testing.T) {
	parallel(t)
	c := newCluster(t, 790, 3, unfencedConfig())
	c.failures["r0 stop node1"], c.failures["r0 stop node2"], c.failures["r0 stop node3"] = 1, 1, 1
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("start", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	on := c.runningOn("r0")
	n := c.nodes[on[4]-'1']
	began := c.now
	n.shutDown()
	c.runFor(65 * time.Second)
	if got := c.countLogged("shutdown has not finished yet"); got < 5 || got > 7 {
		c.fatalf("the shutdown logged what it waits for %d times in a minute", got)
	}
	if c.countLogged("r0: its stop failed") == 0 {
		c.fatalf("the log does not name the resource")
	}
	if want := "r0: its stop failed with exit code 1 (no reason given) (waited 1m5s so far; the limit is 20m0s)"; n.waits != want {
		c.fatalf("the node waits for %q, want %q", n.waits, want)
	}
	c.waitFor("giving up", 20*time.Minute, n.hasLeft)
	if took := c.now - began; took < 20*time.Minute || !errors.Is(n.replies[9999], crmd.ErrNotDrained) || !errors.Is(n.exited, crmd.ErrNotDrained) {
		c.fatalf("after %v: %v, exit %v", took, n.replies[9999], n.exited)
	}
}

// This test checks that a node does not leave cleanly if it has to stop its resources without a DC and one stop
// fails. After a clean exit, the other nodes would assume that the resource had stopped.
func TestIsolatedNodeDoesNotExitCleanlyIfStopFails(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 791, unfencedConfig())
	on := c.runningOn("r0")
	c.failures["r0 stop "+on] = 1
	n := c.nodes[on[4]-'1']
	n.inGroup, n.noBus = false, true
	n.handleEvent(step.GroupLost{})
	c.after(0, n.shutDown)
	c.waitFor("shutdown", time.Minute, n.hasLeft)
	if !errors.Is(n.replies[9999], crmd.ErrNotDrained) || !errors.Is(n.exited, crmd.ErrNotDrained) {
		c.fatalf("answer %v, exit %v", n.replies[9999], n.exited)
	}
	if n.lrm.active["r1"] || n.lrm.active["r2"] {
		c.fatalf("the others are active still: %v", n.lrm.active)
	}
}

const unmanagedR0 = `<primitive id="r0"><meta_attributes id="r0a"><nvpair id="r0a1" name="is-managed" value="false"/></meta_attributes></primitive>`

// This test checks that the other nodes recover the resources of a node that loses its messaging daemon in the
// middle of its shutdown.
func TestResourcesRecoverIfMessagingFailsDuringANodeShutdown(t *testing.T) {
	parallel(t)
	for _, config := range variants(t, []string{unfencedConfig(), fencedConfig()}) {
		for i := range variantsBelow(t, 3) {
			for _, gap := range variants(t, []time.Duration{0, 2 * time.Millisecond, 10 * time.Millisecond}) {
				c := formedCluster(t, 1100+uint64(i), config)
				n := c.nodes[i]
				n.shutDown()
				c.after(gap, func() { c.killMessaging(i, 20*time.Second) })
				c.waitFor("shutdown", 40*time.Second, func() bool { return n.hasLeft() || !n.up })
				c.runFor(25 * time.Second)
				c.waitFor("the others", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
			}
		}
	}
}

func TestIsolatedNodeStopsNothingInMaintenanceMode(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, 1110+uint64(i), unfencedConfig())
		c.configure("crm_config",
			`<crm_config><cluster_property_set id="o"><nvpair id="om" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>`)
		n := c.nodes[i]
		had := len(n.lrm.active)
		n.inGroup, n.noBus = false, true
		n.handleEvent(step.GroupLost{})
		c.after(0, n.shutDown)
		c.waitFor("shutdown", time.Minute, n.hasLeft)
		if len(n.lrm.active) != had || n.replies[9999] != nil {
			c.fatalf("%d of %d are active; the answer is %v", len(n.lrm.active), had, n.replies[9999])
		}
	}
}

// This test checks the shutdown of a node that becomes isolated after it has requested the shutdown. The node's
// unmanaged resource must keep running, and must not block the shutdown.
func TestShutdownOfIsolatedNodeDoesNotStopUnmanagedResources(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(6)) {
		c := formedCluster(t, 1120+seed, unfencedConfig())
		c.configure("resources", unmanagedR0)
		for _, r := range all {
			c.slow[r+" stop"] = 3 * time.Second
		}
		n := c.nodes[c.runningOn("r0")[4]-'1']
		n.shutDown()
		c.runFor(time.Duration(seed) * 10 * time.Millisecond)
		c.split(map[int]int{n.i: 1})
		c.waitFor("shutdown", time.Minute, n.hasLeft)
		if !n.lrm.active["r0"] || n.replies[9999] != nil {
			c.fatalf("active %v; the answer is %v", n.lrm.active, n.replies[9999])
		}
	}
}

// This test checks that a busy DC completes its own shutdown. During the shutdown, a resource is starting, the
// scheduler is running, and a node attribute changes.
func TestBusyDCShutsDown(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(5)) {
		c := formedCluster(t, 1130+seed, withFastMonitors(unfencedConfig()))
		dc := c.dc()
		c.slow["r1 start"], c.schedulerDelay = 5*time.Second, 200*time.Millisecond
		c.crashResource("r1")
		c.waitFor("the start", 10*time.Second, c.runsOnce("r1"))
		dc.shutDown()
		c.runFor(time.Duration(seed) * 200 * time.Millisecond)
		c.setAttr("node1", "load", "7")
		c.waitFor("shutdown", 30*time.Second, dc.hasLeft)
	}
}
