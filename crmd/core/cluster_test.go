// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
)

const head = `<configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="%s"/></cluster_property_set></crm_config><nodes/><resources>
<primitive id="r0" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="r0m" name="monitor" interval="10s"/></operations></primitive>
<primitive id="r1" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="r1m" name="monitor" interval="10s"/></operations></primitive>
<primitive id="r2" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="r2m" name="monitor" interval="10s"/></operations></primitive>
%s</resources><constraints/></configuration>`

func unfencedConfig() string { return fmt.Sprintf(head, "false", "") }

func fencedConfig() string {
	return fmt.Sprintf(head, "true", `<primitive id="fence" class="stonith" type="fence_sim"><instance_attributes id="fi">
<nvpair id="fi1" name="pcmk_host_list" value="node1 node2 node3 node4 node5"/></instance_attributes></primitive>`)
}

var all = []string{"r0", "r1", "r2"}

func (c *cluster) allRunning() bool {
	for _, r := range all {
		if len(c.check.where(r)) != 1 {
			return false
		}
	}
	return true
}

func formedCluster(t *testing.T, seed uint64, config string) *cluster {
	t.Helper()
	c := newCluster(t, seed, 3, config)
	for i := range c.nodes {
		c.boot(i)
	}
	took := c.waitFor("form and start", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	if took > time.Second {
		c.fatalf("a cluster with all three nodes present took %v to start", took)
	}
	return c
}

func TestResourcesStartAtOnceWhenAllNodesArePresent(t *testing.T) {
	parallel(t)
	formedCluster(t, 1, unfencedConfig())
}

func TestResourcesFailOverWhenNodeIsLost(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, uint64(10+i), unfencedConfig())
		c.crash(i)
		took := c.waitFor("failover", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		t.Logf("node %d of 3: back after %v, 1 s of it detection", i+1, took)
		if took > 1800*time.Millisecond {
			c.fatalf("failover took %v", took)
		}
	}
}

func TestResourcesKeepRunningWhenOnlyTheControllerIsKilled(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		for _, config := range variants(t, []string{unfencedConfig(), fencedConfig()}) {
			c := formedCluster(t, uint64(20+i), config)
			starts := c.check.starts
			c.killCRM(i, 100*time.Millisecond)
			c.runFor(50 * time.Millisecond)
			c.waitFor("rejoin", 5*time.Second, c.isIdle)
			c.runFor(30 * time.Second)
			if !c.isIdle() || c.check.starts != starts {
				c.fatalf("%d starts after a controller was restarted, idle=%v", c.check.starts-starts, c.isIdle())
			}
		}
	}
}

func TestFencingPrecedesRecoveryOnOtherNodes(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 30, fencedConfig())
	c.crash(0)
	c.waitFor("failover", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	if c.fenced["node1"] != 1 {
		c.fatalf("node1 fenced %d times", c.fenced["node1"])
	}
}

func TestNothingStartsWhileFencingFails(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 31, fencedConfig())
	works := false
	c.fenceOK = func(string) bool { return works }
	starts := c.check.starts
	on := c.runningOn("r0")
	lost := int(on[4] - '1')
	c.crash(lost)
	c.runFor(5 * time.Minute)
	if c.check.starts != starts {
		c.fatalf("something started though the fencing failed")
	}
	tries := func() int {
		n := 0
		for _, e := range c.dc().core.FenceHistory(on) {
			if e.State == "failed" {
				n++
			}
		}
		return n
	}
	c.runFor(5 * time.Minute)
	if n := tries(); n != 10 { // the default value of stonith-max-attempts
		c.fatalf("%d attempts in ten minutes", n)
	}
	c.runFor(10 * time.Minute)
	if n := tries(); n != 11 {
		// One more attempt is expected, because cluster-recheck-interval has passed once.
		c.fatalf("%d attempts in twenty minutes", n)
	}
	works = true
	// Tell the simulation's checker that the earlier crash is still a valid reason to fence the node.
	c.fenceCauseAt[on] = c.now + 15*time.Minute
	c.waitFor("fencing", 15*time.Minute, func() bool { return c.isIdle() && c.allRunning() })
}

func TestFailedMonitorRestartsTheResource(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 40, unfencedConfig())
	on := c.runningOn("r0")
	n := c.nodes[on[4]-'1']
	c.tracef("r0 dies on %s", on)
	delete(n.lrm.active, "r0")
	c.check.stop("r0", on)
	c.waitFor("recovery", 15*time.Second, func() bool { return len(c.check.where("r0")) == 1 })
	c.waitFor("idle", 15*time.Second, c.isIdle)
	if got := n.core.view.Seen.Attr(n.core.view.UUID(), "fail-count-r0#monitor_10000"); got != "1" {
		c.fatalf("fail count is %q", got)
	}
}

func TestFailedStartMovesTheResource(t *testing.T) {
	parallel(t)
	c := newCluster(t, 41, 3, unfencedConfig())
	c.failures["r0 start node1"] = 1
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("start elsewhere", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
}

func TestNodeStopsResourcesBeforeLeaving(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		c := formedCluster(t, uint64(50+i), unfencedConfig())
		n := c.nodes[i]
		n.handleEvent(step.Shutdown{Token: 9999})
		c.waitFor("drain", 5*time.Second, func() bool { _, ok := n.replies[9999]; return ok })
		if len(n.lrm.active) > 0 {
			c.fatalf("left with %v active", n.lrm.active)
		}
		c.waitFor("others idle", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.crash(i)
		c.runFor(3 * time.Second)
		c.boot(i)
		c.waitFor("return", 5*time.Second, func() bool { return c.isIdle() && n.core.node.Joined() })
	}
}

// This test checks that a node is not fenced if its machine powers off right after its controller has shut down
// cleanly. The DC must not consider that node lost, even if the node was the previous DC.
func TestPowerOffAfterCleanShutdownCausesNoFencing(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		for _, off := range variants(t, []time.Duration{0, 3 * time.Millisecond, 20 * time.Millisecond, time.Second}) {
			c := formedCluster(t, uint64(80+i), fencedConfig())
			n := c.nodes[i]
			n.shutDown()
			c.waitFor("drain", 5*time.Second, n.hasLeft)
			c.runFor(off)
			c.crash(i)
			c.runFor(5 * time.Second)
			c.waitFor("others idle", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
			if c.fenced[n.name] != 0 {
				c.fatalf("%s fenced %d times, off %s after it left", n.name, c.fenced[n.name], off)
			}
		}
	}
}

func TestRebootedNodeJoinsAgain(t *testing.T) {
	parallel(t)
	for _, config := range variants(t, []string{unfencedConfig(), fencedConfig()}) {
		c := formedCluster(t, 60, config)
		c.crash(1)
		c.waitFor("failover", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.boot(1)
		c.runFor(50 * time.Millisecond)
		c.waitFor("rejoin", 5*time.Second, func() bool { return c.isIdle() && c.nodes[1].core.node.Joined() })
		c.runFor(time.Minute)
		if !c.allRunning() {
			c.fatalf("not all running")
		}
	}
}

func TestSimultaneousShutdownOfAllNodesSucceeds(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 71, unfencedConfig())
	for _, n := range c.nodes {
		n.handleEvent(step.Shutdown{Token: 9999})
	}
	c.waitFor("shutdown", time.Minute, func() bool {
		for _, n := range c.nodes {
			if _, ok := n.replies[9999]; !ok {
				return false
			}
		}
		return true
	})
	for _, n := range c.nodes {
		if len(n.lrm.active) > 0 {
			c.fatalf("%s left with %v active", n.name, n.lrm.active)
		}
	}
}

func TestShutdownWithoutDCStopsLocalResources(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 72, unfencedConfig())
	on := c.runningOn("r0")
	n := c.nodes[on[4]-'1']
	n.inGroup, n.noBus = false, true
	n.handleEvent(step.GroupLost{})
	c.after(0, func() { n.handleEvent(step.Shutdown{Token: 9999}) })
	c.waitFor("shutdown", time.Minute, func() bool { _, ok := n.replies[9999]; return ok })
	if len(n.lrm.active) > 0 {
		c.fatalf("left with %v active", n.lrm.active)
	}
}

// This test checks that the majority partition gives an isolated node time to stop its resources when fencing is
// disabled. The DC of the majority must wait for that time before it starts the resources elsewhere.
func TestMajorityWaitsUntilIsolatedNodeStopsResources(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(30)) {
		c := formedCluster(t, 100+seed, unfencedConfig())
		cut := int(seed % 3)
		c.split(map[int]int{cut: 1})
		c.runFor(1500 * time.Millisecond)
		c.waitFor("majority", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.heal()
		c.runFor(100 * time.Millisecond)
		c.waitFor("whole", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.runFor(20 * time.Second)
		if !c.isIdle() || !c.allRunning() {
			c.fatalf("not at rest after the heal")
		}
	}
}

// This test checks that a newly formed majority gives the nodes of the previous majority time to stop their
// resources.
//
// Call the three nodes A, B and C, where A is the DC. First A is isolated, and B and C form the majority. Later B
// is isolated, and A and C form a new majority. The new majority must wait for B to stop its resources. Although A
// lost contact with B long ago, B has only just lost quorum.
func TestNewMajorityWaitsUntilOldMajorityStopsResources(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(10)) {
		c := formedCluster(t, 130+seed, unfencedConfig())
		alone, next := c.dc().i, (c.dc().i+1)%3
		c.split(map[int]int{alone: 1})
		c.runFor(1500 * time.Millisecond)
		c.waitFor("majority", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.runFor(10 * time.Second)
		c.split(map[int]int{next: 1})
		c.runFor(1500 * time.Millisecond)
		c.waitFor("the other majority", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	}
}

// This test checks that a restarted controller tells the DC about a start operation that is still in progress. The
// test kills a node's controller while r0 is slowly starting on that node, and then puts the node in standby. The
// resource r0 must move to another node, and must never be active on two nodes at once.
func TestRestartedControllerReportsAStartThatIsStillRunning(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(10)) {
		c := newCluster(t, 200+seed, 3, unfencedConfig())
		for i := range c.nodes {
			c.boot(i)
		}
		c.slow["r0 start"] = 10 * time.Second
		c.waitFor("start under way", 5*time.Second, func() bool { return len(c.check.where("r0")) == 1 })
		c.runFor(100 * time.Millisecond)
		on := c.runningOn("r0")
		i := int(on[4] - '1')
		c.killCRM(i, 50*time.Millisecond)
		c.runFor(60 * time.Millisecond)
		other := c.nodes[(i+1)%3]
		other.write(0, func(o *simNode) (cib.Version, error) {
			return o.attr(cib.AttrUpdate{Node: on, Name: "standby", Value: "on"})
		})
		c.runFor(5 * time.Second)
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.runningOn("r0") != on })
	}
}

// This test checks that an operation result is not lost if it arrives while the node is joining a new DC. A
// joining node sends its operation history to the DC, and the history is written to the CIB a little later. The
// test varies the timing so that a resource start completes after the history is sent but before it is written.
func TestOperationResultIsNotLostDuringJoin(t *testing.T) {
	parallel(t)
	here := ""
	for _, r := range all {
		here += fmt.Sprintf(`<rsc_location id="l%s" rsc="%s" node="node3" score="1000"/>`, r, r)
	}
	config := strings.Replace(unfencedConfig(), "<constraints/>", "<constraints>"+here+"</constraints>", 1)
	for at := range variantsBelow(t, 60) {
		c := newCluster(t, 300+uint64(at), 3, config)
		c.slow["r0 start"], c.slow["r1 start"], c.slow["r2 start"] = time.Second, 1003*time.Millisecond, 1010*time.Millisecond
		c.writeTakes["node2"] = 20 * time.Millisecond // Slow down the CIB writes of node2, the next DC.
		for i := range c.nodes {
			c.boot(i)
			c.runFor(50 * time.Millisecond) // node3 boots last, so that it does not become the DC.
		}
		c.waitFor("starts under way", 5*time.Second, func() bool { return c.allRunning() && c.dc() != nil })
		dc := c.dc()
		c.runFor(980*time.Millisecond + time.Duration(at)*time.Millisecond/2)
		c.killCRM(dc.i, 500*time.Millisecond)
		c.runFor(8 * time.Second)
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() && dc.crm && dc.core.node.Joined() })
		if c.check.starts != len(all) {
			c.fatalf("%d starts of %d resources", c.check.starts, len(all))
		}
		c.checkHistoriesMatchCIB()
	}
}
