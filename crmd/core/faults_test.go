// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/transition"
)

// injectFault injects one random fault into a node or into the whole cluster.
func (c *cluster) injectFault(i int) {
	kinds := []func(int){
		c.crash, c.crash, c.powerOn, c.killController, c.partitionAtRandom, func(int) { c.heal() }, c.killResource, c.failStart, c.killExecutor,
		c.killExecutor, c.killTransitionEngine, c.requestShutdown, c.hangAgent,
		c.killMessagingBriefly, c.fenceAsOperator, c.restartStack, c.standbyBriefly, c.killExecutorAndController,
		c.bootWithoutControllerIfDown, c.fakeFencingSuccess,
	}
	kinds[c.rng.IntN(len(kinds))](i)
}

func (c *cluster) powerOn(i int) {
	if !c.nodes[i].up {
		c.boot(i)
	}
}

// bootWithoutControllerIfDown boots node i if the node is down, but does not start the node's controller.
func (c *cluster) bootWithoutControllerIfDown(i int) {
	if !c.nodes[i].up {
		c.bootWithoutController(i)
	}
}

// fakeFencingSuccess makes all fence devices report success without fencing the target, for a limited time. There
// is one exception: the devices still fence a target that is in another partition. For such a target, the cluster
// would have no way to detect a false success.
func (c *cluster) fakeFencingSuccess(int) {
	c.tracef("fence devices lie")
	c.devicesLie = true
	c.after(c.jitter(20*time.Second), func() { c.devicesLie = false })
}

// hasRecentFalseSuccess reports whether a fence device has just reported success without fencing its target. In that
// situation, if the target left the ring for any reason, the cluster would wrongly conclude that the fencing had
// worked.
func (c *cluster) hasRecentFalseSuccess() bool {
	return c.falseSuccessAt > 0 && c.now < c.falseSuccessAt+c.fenceAnswerDelay+view.MinLossDetection
}

func (c *cluster) killController(i int) {
	c.killCRM(i, 50*time.Millisecond+c.jitter(5*time.Second))
}

func (c *cluster) partitionAtRandom(int) {
	if c.hasRecentFalseSuccess() {
		return
	}
	part := map[int]int{}
	for j := range c.nodes {
		part[j] = c.rng.IntN(2)
	}
	c.split(part)
}

func (c *cluster) killResource(i int) {
	n := c.nodes[i]
	for _, r := range all {
		if n.up && n.lrm.active[r] {
			c.tracef("%s dies on %s", r, n.name)
			delete(n.lrm.active, r)
			c.check.stop(r, n.name)
			return
		}
	}
}

func (c *cluster) failStart(i int) { c.failures[all[c.rng.IntN(3)]+" start "+c.nodes[i].name] = 1 }

func (c *cluster) hangAgent(i int) {
	op := all[c.rng.IntN(3)] + " " + []string{"start", "monitor", "stop"}[c.rng.IntN(3)] + " " + c.nodes[i].name
	c.tracef("%s hangs from now on", op)
	c.hangs[op] = true
	if strings.Contains(op, "stop") {
		c.noteFencingCause(c.nodes[i].name)
	}
}

func (c *cluster) killExecutor(i int) {
	if n := c.nodes[i]; n.up && n.crm {
		n.lrm.restart()
	}
}

// killExecutorAndController kills the executor and the controller of a node at the same time.
func (c *cluster) killExecutorAndController(i int) {
	c.killExecutor(i)
	c.killController(i)
}

// standbyBriefly puts a node in standby for a while.
func (c *cluster) standbyBriefly(i int) {
	set := func(value string) {
		if d := c.dc(); d != nil {
			d.write(0, func(o *simNode) (cib.Version, error) {
				return o.attr(cib.AttrUpdate{Node: c.nodes[i].name, Name: "standby", Value: value})
			})
		}
	}
	set("on")
	c.after(c.jitter(4*time.Second), func() { set("off") })
}

func (c *cluster) killTransitionEngine(int) {
	if d := c.dc(); d != nil && d.m != nil && d.m.Over() == nil {
		c.tracef("transition engine of %s dies", d.name)
		d.m = nil
		d.mGen++
		d.deliverLater("te", 0, step.TransitionLost{Err: transition.ErrClosed})
	}
}

func (c *cluster) requestShutdown(i int) {
	if n := c.nodes[i]; n.up && n.crm {
		c.tracef("%s is to shut down", n.name)
		n.handleEvent(step.Shutdown{Token: step.Token(1<<40 + c.seq)})
	}
}

func (c *cluster) killMessagingBriefly(i int) {
	if n := c.nodes[i]; n.up && n.crm && n.inGroup && len(c.part) == 0 && !c.hasRecentFalseSuccess() {
		c.noteFencingCause(n.name)
		c.killMessaging(i, 100*time.Millisecond+c.jitter(3*time.Second))
	}
}

func (c *cluster) fenceAsOperator(i int) {
	if d := c.dc(); d != nil {
		c.tracef("an operator has %s fenced", c.nodes[i].name)
		c.noteFencingCause(c.nodes[i].name)
		// Tell the checker that the cause of this fencing has been logged. The log message names the fencing operation
		// and the requesting client.
		c.causeLoggedAt[c.nodes[i].name] = c.now
		d.handleEvent(step.Fence{Token: step.Token(1<<41 + c.seq), Node: c.nodes[i].name, Action: "reboot"})
	}
}

// restartStack restarts all daemons of a node that has left the cluster. The machine is not rebooted. The new
// executor has no operation history, even if resources are still running on the node.
func (c *cluster) restartStack(i int) {
	n := c.nodes[i]
	if !n.up || n.crm || n.exited != nil {
		return
	}
	c.tracef("the stack of %s starts again", n.name)
	n.lrm.restartCleanly()
	n.startCRM()
}

// An administrator starts a resource by hand while the node's stack is down.
func TestManuallyStartedServiceIsDetected(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(10)) {
		c := formedCluster(t, 970+seed, unfencedConfig())
		n := c.nodes[seed%3]
		n.shutDown()
		c.waitFor("drain", 5*time.Second, n.hasLeft)
		c.waitFor("others idle", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		on := c.nodes[c.runningOn("r0")[4]-'1']
		c.tracef("an operator starts r0 on %s", n.name)
		n.lrm.active["r0"] = true
		n.lrm.restartCleanly()
		n.startCRM()
		c.membership()
		c.waitFor("it is found", 5*time.Second, func() bool { return c.isIdle() && n.core.node.Joined() })
		c.runFor(time.Second)
		if n.lrm.active["r0"] && on.lrm.active["r0"] {
			c.fatalf("r0 is active on %s and %s, and the CIB does not show it", on.name, n.name)
		}
		c.checkCIBMatchesReality()
	}
}

// checkCIBMatchesReality checks that the CIB shows the real state of each resource.
func (c *cluster) checkCIBMatchesReality() {
	root := c.dc().root
	for _, n := range slices.Concat(c.nodes, c.remotes) {
		said := map[string]bool{}
		if !n.up || !n.crm && n.far == nil {
			continue
		}
		state := document.ChildWith(document.Section(root, "status"), "node_state", "uname", n.name)
		for r := range document.All(state, "lrm_resource") {
			if !isDevice(document.ID(r)) && history.Runs(history.Last(r)) {
				said[document.ID(r)] = true
			}
		}
		is := maps.Clone(n.lrm.active)
		maps.DeleteFunc(is, func(rsc string, _ bool) bool { return isDevice(rsc) })
		if fmt.Sprint(is) != fmt.Sprint(said) {
			c.fatalf("on %s runs %v, and the CIB says %v", n.name, is, said)
		}
	}
}

func TestFencedNodeResetsItselfIfItIsStillProbing(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 980, fencedConfig())
	n := c.nodes[c.runningOn("r0")[4]-'1']
	c.devicesLie, c.fenceAnswerDelay = true, 5*time.Second
	c.killCRM(n.i, time.Hour)
	c.waitFor("a device that misses", time.Minute, func() bool { return c.falseSuccessAt > 0 })
	// Slow down the probe, so that the fence device reports its result first.
	c.slow["r0 monitor"] = 8 * time.Second
	c.restartStack(n.i)
	if c.runFor(30 * time.Second); c.resets != 1 || !c.allRunning() {
		c.fatalf("%d resets", c.resets)
	}
}

func TestFencedNodeStopsResourceThatIsStillStarting(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 981, fencedConfig())
	n := c.nodes[c.runningOn("r1")[4]-'1']
	c.devicesLie, c.slow["r1 start"] = true, 5*time.Second
	c.crashResource("r1")
	c.waitFor("the start", time.Minute, c.runsOnce("r1"))
	c.fenceAsOperator(n.i)
	if c.runFor(12 * time.Second); n.lrm.active["r1"] || !c.allRunning() {
		c.fatalf("r1 runs on %q", c.runningOn("r1"))
	}
}

func TestInterruptedStartIsNotRepeatedWithoutQuorum(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 982, fencedConfig())
	n := c.nodes[c.runningOn("r1")[4]-'1']
	c.checksInvariants, c.slow["r1 start"] = true, 15*time.Second
	c.crashResource("r1")
	c.waitFor("the start", time.Minute, c.runsOnce("r1"))
	c.checkPeriodically()
	c.crash((n.i + 1) % 3)
	c.crash((n.i + 2) % 3)
	c.runFor(5 * time.Second)
	n.lrm.restart()
	c.waitFor("its stop", time.Second, func() bool { return c.runningOn("r1") == "" })
}

func TestNodeIsUnfencedOnlyAfterJoining(t *testing.T) {
	parallel(t)
	c := newCluster(t, 983, 3, withStorageFencing(fencedConfig())).bootAndSettle()
	c.killMessaging(2, 4*time.Second)
	c.killCRM(2, 8*time.Second)
	if c.runFor(20 * time.Second); c.fenced["node3"] != 1 || !c.allRunning() {
		c.fatalf("fenced: %v", c.fenced)
	}
}

func TestWatchdogFencingEndsWhenControllerReturns(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 984, watchdogConfig())
	c.runFor(2 * time.Second)
	c.killCRM(2, 4*time.Second)
	c.waitFor("fencing", 4*time.Second, c.isFencing)
	c.waitFor("rest", 5*time.Second, func() bool { return c.isIdle() && !c.isFencing() })
}

func TestStartOnARemoteNodeIsRecordedBeforeItRuns(t *testing.T) {
	parallel(t)
	c, far := formedWithRemotes(t, 985, "")
	c.writeTakes[far.far.holder] = time.Second
	far.lrm.end("r0")
	c.waitFor("the start", time.Minute, c.runsOnce("r0"))
	if c.runFor(10 * time.Millisecond); !history.Runs(history.Last(c.dc().core.view.HistoryOf("far", "r0"))) {
		c.fatalf("r0 starts, and would count as stopped if the holder of the connection died now")
	}
}

func TestRestartedNodeWithRunningServicesIsNotUnfenced(t *testing.T) {
	parallel(t)
	for _, parts := range variants(t, []map[int]int{{}, {2: 1}}) {
		c := newCluster(t, 986, 3, withStorageFencing(fencedConfig())).bootAndSettle()
		c.killCRM(2, time.Hour)
		c.split(parts)
		c.runFor(10 * time.Second)
		c.heal()
		c.restartStack(2)
		if c.runFor(10 * time.Second); c.resets != 1 || !c.allRunning() {
			c.fatalf("%d resets", c.resets)
		}
	}
}

func TestFencingDoesNotStayPendingAfterChangeOfDC(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 987, fencedConfig())
	c.send(c.nodes[(c.dc().i+1)%3], &wire.Message{FenceEvent: &wire.FenceEvent{ID: "late", Target: "node3", Action: "reboot", State: fencing.StatePending}})
	if c.runFor(time.Minute); c.isFencing() {
		c.fatalf("it is pending")
	}
}

func TestWatchdogResetsIsolatedNodeDespiteStackRestart(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 988, watchdogConfig())
	c.runFor(2 * time.Second)
	c.split(map[int]int{2: 1})
	c.killCRM(2, time.Hour)
	c.runFor(2 * time.Second)
	c.restartStack(2)
	if c.runFor(20 * time.Second); c.resets != 1 || !c.allRunning() {
		c.fatalf("%d resets", c.resets)
	}
}
