// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"flag"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/testkit/tier"
)

var (
	simSeed  = flag.Uint64("sim.seed", 0, "run this seed alone, with its log")
	simSeeds = flag.Int("sim.seeds", tier.Pick(6, 240), "number of random clusters")
	simFrom  = flag.Uint64("sim.from", 1000, "seed of the first random cluster")
)

// This test injects random faults into simulated clusters. A checker outside the cluster sees every start, stop
// and crash as it happens, and fails the test if a resource is active twice. Once the faults end, each cluster
// must settle with all resources running.
func TestRandomFaultsNeverMakeAResourceActiveTwice(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds, randomCluster)
}

// This test injects random faults into clusters without fencing. It uses only the faults that such a cluster can
// survive. At most one component at a time hangs or is separated by a partition, and stop actions always finish.
func TestRandomFaultsAreSafeWithoutFencing(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/3, func(t *testing.T, seed uint64) {
		c := newCluster(t, seed, 3+int(seed%3), unfencedConfig())
		c.runRandomFaults(func(i int) {
			whole := !slices.ContainsFunc(c.nodes, func(n *simNode) bool { return n.noBus || n.up && !n.crm })
			kinds := []func(int){
				c.crash, c.powerOn, c.bootWithoutControllerIfDown, func(int) { c.heal() }, c.killResource,
				c.failStart, c.killTransitionEngine, c.requestShutdown, c.restartStack,
			}
			if whole {
				kinds = append(kinds, c.partitionAtRandom, c.partitionAtRandom)
			}
			if whole && len(c.part) == 0 {
				kinds = append(kinds, c.killMessagingBriefly, func(i int) { c.killCRM(i, 50*time.Millisecond+c.jitter(2*time.Second)) })
			}
			kinds[c.rng.IntN(len(kinds))](i)
		})
	})
}

// forEachSeed runs a test once for each of the given number of random seeds. If the test fails for one seed, the
// remaining seeds still run.
func forEachSeed(t *testing.T, seeds int, test func(*testing.T, uint64)) {
	t.Helper()
	if *simSeed != 0 {
		test(t, *simSeed)
		return
	}
	for i := range uint64(seeds) {
		seed := *simFrom + i
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { test(t, seed) })
	}
}

// This test checks that a given seed always produces the same simulation run. Otherwise a failure could not be
// reproduced, and a recording of a real controller could not be replayed.
func TestSimulationIsDeterministicForEachSeed(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(6)) {
		var runs [2][]string
		for i := range runs {
			c := newRandomCluster(t, 3000+seed)
			c.record = true
			c.runRandomFaults(c.injectFault)
			runs[i] = c.log
		}
		for i := range min(len(runs[0]), len(runs[1])) {
			if runs[0][i] != runs[1][i] {
				t.Fatalf("seed %d: once\n%s\nand once\n%s", 3000+seed, runs[0][i], runs[1][i])
			}
		}
	}
}

// trueSpellings lists the accepted spellings of the boolean true.
var trueSpellings = []string{"true", "True", "YES", "on", "1", "y", "TRUE"}

func randomCluster(t *testing.T, seed uint64) {
	t.Helper()
	c := newRandomCluster(t, seed)
	c.runRandomFaults(c.injectFault)
}

// newRandomCluster creates a cluster with fencing. The seed determines its size, settings and devices.
func newRandomCluster(t *testing.T, seed uint64) *cluster {
	t.Helper()
	n := 3 + int(seed%3)
	c := newCluster(t, seed, n, fencedConfig())
	c.config = strings.Replace(c.config, `value="true"`, `value="`+trueSpellings[c.rng.IntN(len(trueSpellings))]+`"`, 1)
	c.checksFencingCauses = true
	c.fenceOK = func(string) bool { return c.rng.IntN(5) > 0 }
	if seed%6 == 3 {
		c.config = withStorageFencing(c.config)
	}
	if seed%4 == 0 {
		c.after(time.Second, func() { c.churnAttribute(150 * time.Millisecond) })
	}
	if seed%5 < 2 {
		// Fenced machines reboot by themselves, and the fence device might answer only after the reboot.
		c.reboots, c.fenceAnswerDelay = true, c.jitter(6*time.Second)
	}
	if seed%7 == 0 {
		c.dropWrite = func(*simNode, cib.Request) bool { return c.rng.IntN(60) == 0 }
		c.dropReply = func() bool { return c.rng.IntN(60) == 0 }
	}
	return c
}

// runRandomFaults injects a dozen faults into a cluster, and checks that it recovers from all of
// them.
func (c *cluster) runRandomFaults(fault func(node int)) {
	c.checksInvariants = true
	c.after(checkInterval, c.checkPeriodically)
	if c.seed%6 == 1 {
		c.after(time.Second, func() { c.churnConfiguration(50*time.Millisecond + c.jitter(200*time.Millisecond)) })
	}
	for i := range c.nodes {
		c.boot(i)
		c.runFor(c.jitter(300 * time.Millisecond))
	}
	for range 12 {
		c.runFor(c.jitter(4 * time.Second))
		if i := c.rng.IntN(len(c.nodes)); !c.nodes[i].noBus {
			fault(i)
		}
	}
	c.tracef("faults end")
	clear(c.failures)
	clear(c.hangs)
	c.dropWrite, c.dropReply, c.devicesLie, c.settled = nil, nil, false, true
	c.fenceOK = func(string) bool { return true }
	c.heal()
	for i, n := range c.nodes {
		if !n.up {
			c.boot(i)
		} else if !n.crm {
			n.startCRM()
		}
	}
	cleaned := time.Duration(0)
	took := c.waitFor("rest", time.Duration(2+len(c.remotes))*time.Minute, func() bool {
		c.restartAbsentNodes()
		if d := c.dc(); d != nil && c.isIdle() && c.now > cleaned+20*time.Second {
			cleaned = c.now // An administrator clears the failures.
			d.handleEvent(step.Cleanup{Token: step.Token(1<<41 + c.seq), Req: crmd.CleanupRequest{FailuresOnly: true}})
			return false
		}
		return c.isIdle() && c.allRunning() && !c.isFencing() && c.allConnected()
	})
	c.t.Logf("at rest %v after the last fault", took)
	c.runFor(30 * time.Second)
	if !c.allRunning() {
		c.showCIB()
		c.fatalf("the cluster does not stay at rest")
	}
	c.waitFor("rest again", 20*time.Second, func() bool { // Any node that was shutting down has left by now.
		c.restartAbsentNodes()
		return c.isIdle() && c.allRunning() && c.allJoined()
	})
	c.checkHistoriesMatchCIB()
	c.checkCIBMatchesReality()
	c.checkMemberStates()
	c.checkNoActionsPlanned()
	c.checkMonitors()
	c.checkSameFencingHistory()
}

// restartAbsentNodes starts the nodes that were fenced or have left, as an administrator would.
func (c *cluster) restartAbsentNodes() {
	for _, r := range c.remotes {
		r.far.cut = false
		c.bootRemote(r)
	}
	for i, n := range c.nodes {
		switch {
		case !n.up:
			c.boot(i)
		case !n.crm:
			c.crash(i)
		}
	}
}

// checkHistoriesMatchCIB checks that each node's operation history in the CIB matches the history that the node
// itself keeps. A result that is missing from the CIB would mislead the scheduler forever.
func (c *cluster) checkHistoriesMatchCIB() {
	c.runFor(5 * time.Millisecond) // Let all nodes catch up with the DC's CIB.
	for _, n := range c.nodes {
		own, state := history.Lines(n.core.node.History().LRM()), n.core.view.NodeState(n.core.view.UUID())
		if state == nil {
			c.fatalf("%s has no state", n.name)
		}
		lrm := document.Child(state, "lrm")
		if lrm == nil {
			lrm = document.New("lrm")
		}
		lrm = document.Clone(lrm)
		for _, o := range slices.Collect(document.All(lrm, "lrm_rsc_op")) {
			if document.Get(o, "crm-debug-origin") == string(history.OriginTimeout) {
				o.Parent().RemoveChild(o) // The DC wrote this record itself.
				own = slices.DeleteFunc(own, func(line string) bool { return strings.Contains(line, " "+document.ID(o)+" ") })
			}
			if document.Get(o, "op-status") == "-1" {
				c.fatalf("%s is at rest, and %s is pending", n.name, document.ID(o))
			}
		}
		if diff := cmp.Diff(own, history.Lines(lrm)); diff != "" {
			c.fatalf("%s knows (-) and the CIB has (+)\n%s", n.name, diff)
		}
	}
}

// This test checks that a former DC completes the join protocol with the new DC. With the chosen seed, the first
// DC hands over its role before it has finished its own join. The new DC then happens to use the same join ID as
// that unfinished join.
func TestFormerDCRejoinsDespiteReusedJoinID(t *testing.T) { randomCluster(t, 91004) }
