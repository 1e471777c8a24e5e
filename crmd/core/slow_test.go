// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// formedWithServices returns an idle cluster whose configuration includes the resources from withServices.
func formedWithServices(t *testing.T, seed uint64, edit func(string) string) *cluster {
	t.Helper()
	c := newCluster(t, seed, 3, "")
	c.withServices()
	c.config = edit(c.config)
	c.bootAndSettle().runFor(30 * time.Second)
	c.checksInvariants = true
	return c
}

func unchanged(config string) string { return config }

// This test checks that node3 still knows that it runs r1 after its controller has restarted. Before the restart,
// an administrator refreshes r1 while r1 is starting.
func TestRestartedControllerRemembersAResourceRefreshedWhileStarting(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 5, withFastMonitors(preferNode(fencedConfig(), "node3", "r1")))
	n := c.nodes[2]
	c.slow["r1 start"] = 5 * time.Second
	c.crashResource("r1")
	c.awaitAgent(n, "r1", "start", time.Minute)
	c.startRefresh("r1")
	c.runFor(20 * time.Second)
	c.killCRM(n.i, 100*time.Millisecond)
	c.runWithoutFencing(20 * time.Second)
	if r := n.core.node.History().Resource("r1"); r == nil || !r.Active() {
		c.fatalf("node3 does not know that it runs r1")
	}
	c.checkCIBMatchesReality()
	c.checkMonitors()
}

func TestDemotionWaitsForProbesOfDependents(t *testing.T) {
	parallel(t)
	c := formedWithServices(t, 3, unchanged)
	c.slow["r0 monitor"], c.slow["r1 monitor"] = 5*time.Second, 5*time.Second
	c.startRefresh("r0")
	c.startRefresh("r1")
	c.runFor(time.Second)
	old := c.banPromoted()
	c.runWithoutFencing(2 * time.Minute) // Demoting while r0 runs would break the order constraint.
	if c.nodeRunning("r0") == old {
		c.fatalf("r0 has not followed the promoted role")
	}
}

func TestRefreshDoesNotRestartDependentsOfPromotedInstance(t *testing.T) {
	parallel(t)
	c := formedWithServices(t, 3, func(config string) string { return withOption(config, "batch-limit", "4") })
	c.slow["db monitor"] = 3 * time.Second
	starts := c.check.starts
	c.startRefresh("")
	c.runWithoutFencing(2 * time.Minute)
	if c.check.starts != starts || !c.allRunning() {
		c.fatalf("the refresh caused %d starts and promotions", c.check.starts-starts)
	}
}

// This test checks that no node is fenced when random changes interrupt operations that take several seconds. The
// changes are moving a resource, refreshing resources and killing a daemon.
func TestRandomChangesDuringSlowOperationsCauseNoFencing(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/6, func(t *testing.T, seed uint64) {
		c := formedWithServices(t, seed, func(config string) string {
			if seed%2 == 0 {
				config = strings.Replace(config, `name="notify" value="true"`, `name="notify" value="false"`, 1)
			}
			if seed%3 == 0 {
				config = withoutPendingRecords(config)
			}
			return config
		})
		resources := []string{cloned, "r0", "r1", "r2"}
		for _, rsc := range resources {
			for _, action := range []string{"start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from"} {
				if c.rng.IntN(2) == 0 {
					c.slow[rsc+" "+action] = c.jitter(5 * time.Second)
				}
			}
		}
		changes := []func(n *simNode){
			func(n *simNode) { c.standbyBriefly(n.i) },
			func(n *simNode) {
				c.modify("constraints", `<rsc_location id="ban" rsc="dbs" role="Promoted" node="`+n.name+`" score="-INFINITY"/>`)
			},
			func(n *simNode) {
				c.modify("constraints", `<rsc_location id="to" rsc="r2" node="`+n.name+`" score="1000"/>`)
			},
			func(*simNode) { c.startRefresh("") },
			func(*simNode) { c.startRefresh(resources[c.rng.IntN(len(resources))]) },
			func(n *simNode) { c.killTransitionEngine(n.i) },
			func(n *simNode) { c.killCRM(n.i, 100*time.Millisecond) },
			func(n *simNode) { c.killExecutor(n.i) },
		}
		for range 20 {
			c.runFor(time.Second + c.jitter(4*time.Second))
			if c.dc() != nil {
				changes[c.rng.IntN(len(changes))](c.nodes[c.rng.IntN(len(c.nodes))])
			}
		}
		c.runWithoutFencing(2 * time.Minute)
		for _, n := range c.nodes {
			c.setAttr(n.name, "standby", "off")
		}
		c.waitFor("rest", 2*time.Minute, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
		c.runWithoutFencing(30 * time.Second)
		c.checkCIBMatchesReality()
		c.checkNoActionsPlanned()
		c.checkMonitors()
	})
}
