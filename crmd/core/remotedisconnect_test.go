// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// withPromotedOnRemote forms a cluster in which db is promoted on the named remote or guest node.
func withPromotedOnRemote(t *testing.T, node string) *cluster {
	t.Helper()
	c := newCluster(t, 1, 3, withPromotable(fencedConfig(), "")).withRemotes(`<nvpair id="far-s" name="state" value="old"/>`)
	c.config = strings.Replace(c.config, "<constraints>",
		`<constraints><rsc_location id="lead" rsc="dbs" role="Promoted" node="`+node+`" score="1000"/>`, 1)
	for i := range c.nodes {
		c.boot(i)
	}
	if c.runFor(30 * time.Second); !c.isPlacedOnRemotes() || c.runningOn(promotedOf(cloned)) != node {
		c.fatalf("the premise does not hold")
	}
	return c
}

func (c *cluster) movePromotedRoleAway() {
	c.modify("constraints", `<rsc_location id="lead" score="-INFINITY"/>`)
}

// restartRemoteDaemon stops the daemon of a remote or guest node and starts it again. Like the real daemon, it
// repeats its shutdown request until the cluster closes the connection.
func (c *cluster) restartRemoteDaemon(r *simNode) {
	for limit := c.now + time.Minute; r.far.holder != ""; c.runFor(time.Second) {
		if c.now > limit {
			c.fatalf("%s was not released", r.name)
		}
		announceShutdown(r)
	}
}

func (c *cluster) checkNothingFailedOn(r *simNode) {
	c.t.Helper()
	if failures := c.countLogged("Updating failcount"); r.gen > 0 || failures > 0 || !c.allConnected() {
		c.fatalf("%s was switched off %d times, and there were %d failures", r.name, r.gen, failures)
	}
}

// The simulation's checker fails this test if db is promoted on two nodes.
func TestRemoteConnectionStopsOnlyAfterDemotionFinishes(t *testing.T) {
	parallel(t)
	for name, change := range namedVariants(t, map[string]func(c *cluster){
		"restart": func(c *cluster) {
			c.modify("resources", `<primitive id="far"><instance_attributes id="far-p"><nvpair id="far-s" value="new"/></instance_attributes></primitive>`)
		},
		"move without migration": func(c *cluster) {
			c.modify("constraints", `<rsc_location id="ban" rsc="far" node="`+c.remote("far").far.holder+`" score="-INFINITY"/>`)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withPromotedOnRemote(t, "far")
			c.setMeta("far", "allow-migrate", "false")
			c.slow["db demote"] = 6 * time.Second
			c.movePromotedRoleAway()
			c.runFor(time.Second)
			change(c)
			c.runFor(time.Minute)
			c.checkNothingFailedOn(c.remote("far"))
			if now := c.runningOn(promotedOf(cloned)); now == "" || now == "far" {
				c.fatalf("db is promoted on %q", now)
			}
		})
	}
}

// The simulation's checker fails this test if db is promoted elsewhere before it has stopped on the remote node.
func TestFailedDemotionOnDisconnectedNodeBlocksPromotions(t *testing.T) {
	parallel(t)
	inMaintenance := func(disconnect func(c *cluster, r *simNode)) func(c *cluster, r *simNode) {
		return func(c *cluster, r *simNode) {
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(10 * time.Second)
			disconnect(c, r)
			c.runFor(time.Minute)
			c.setClusterOption("maintenance-mode", "false")
		}
	}
	for name, event := range namedVariants(t, map[string]func(c *cluster, r *simNode){
		"its daemon restarts": inMaintenance((*cluster).restartRemoteDaemon),
		"the network fails":   inMaintenance(func(c *cluster, r *simNode) { c.cutRemote(r, 50*time.Second) }),
		"its holder dies": func(c *cluster, r *simNode) {
			c.schedulerDelay = time.Second
			c.waitFor("the failure", time.Minute, func() bool { return c.countLogged("Updating failcount") > 0 })
			c.crash(c.holderOf(r))
			c.waitFor("fencing", time.Minute, func() bool { return len(c.fenced) > 0 })
			c.setAttr(c.dc().name, "unrelated", "1")
		},
	}) {
		for _, node := range variants(t, []string{"far", "inner"}) {
			t.Run(node+" when "+name, func(t *testing.T) {
				c := withPromotedOnRemote(t, node)
				c.slow["db demote"], c.failures["db demote "+node] = 6*time.Second, 1
				c.movePromotedRoleAway()
				c.runFor(time.Second)
				event(c, c.remote(node))
				c.runFor(2 * time.Minute)
				if now := c.runningOn(promotedOf(cloned)); now == "" || now == node || c.fenced["far"] > 0 {
					c.fatalf("db is promoted on %q; fenced: %v", now, c.fenced)
				}
			})
		}
	}
}

// The simulation's checker fails this test if r2 starts before r0 has started successfully.
func TestFailedStartOnDisconnectedNodeBlocksDependents(t *testing.T) {
	parallel(t)
	for node, rsc := range namedVariants(t, map[string]string{"far": "r0", "inner": "r1"}) {
		t.Run(node, func(t *testing.T) {
			c := withEditedRemotes(t, "<constraints>", `<constraints><rsc_order id="ord" first="`+rsc+`" then="r2"/>
<rsc_location id="l2" rsc="r2" node="node3" score="INFINITY"/>`)
			c.setMeta(rsc, "target-role", "Stopped")
			c.runFor(10 * time.Second)
			c.slow[rsc+" start"], c.failures[rsc+" start "+node] = 6*time.Second, 1
			c.setMeta(rsc, "target-role", "Started")
			c.runFor(time.Second)
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(10 * time.Second)
			c.restartRemoteDaemon(c.remote(node))
			c.setClusterOption("maintenance-mode", "false")
			c.waitFor("the start of r2", time.Minute, func() bool { return c.runningOn("r2") != "" })
			if c.runningOn(rsc) == node {
				c.fatalf("r2 started although the start of %s had failed", rsc)
			}
		})
	}
}

// This test checks that a restart of the remote daemon in maintenance mode causes no failures. Maintenance mode
// begins while an operation is running on a remote or guest node, and that node's daemon then restarts. Afterward,
// no resource on the node may count as failed.
func TestRemoteDaemonCanRestartDuringMaintenance(t *testing.T) {
	parallel(t)
	for action, begin := range namedVariants(t, map[string]func(c *cluster, rsc string){
		"stop":    func(c *cluster, rsc string) { c.setMeta(rsc, "target-role", "Stopped") },
		"demote":  func(c *cluster, _ string) { c.movePromotedRoleAway() },
		"monitor": func(c *cluster, rsc string) { c.cleanUp(crmd.CleanupRequest{Resource: rsc}) },
	}) {
		for node, rsc := range namedVariants(t, map[string]string{"far": "r0", "inner": "r1"}) {
			t.Run(action+" on "+node, func(t *testing.T) {
				c := withPromotedOnRemote(t, node)
				c.slow[rsc+" "+action], c.slow["db demote"] = 6*time.Second, 6*time.Second
				begin(c, rsc)
				c.runFor(time.Second)
				c.setClusterOption("maintenance-mode", "true")
				c.runFor(time.Second)
				c.restartRemoteDaemon(c.remote(node))
				c.runFor(10 * time.Second)
				c.setClusterOption("maintenance-mode", "false")
				c.runFor(time.Minute)
				c.checkNothingFailedOn(c.remote(node))
			})
		}
	}
}

func TestRemoteNodeInMaintenanceSurvivesOutageDuringProbe(t *testing.T) {
	parallel(t)
	for node, rsc := range namedVariants(t, map[string]string{"far": "r0", "inner": "r1"}) {
		t.Run(node, func(t *testing.T) {
			c := withEditedRemotes(t)
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.slow[rsc+" monitor"] = 3 * time.Second
			c.cleanUp(crmd.CleanupRequest{Resource: rsc})
			c.runFor(time.Second)
			c.cutRemote(c.remote(node), 40*time.Second)
			c.runFor(5 * time.Minute)
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(time.Minute)
			if c.checkNothingFailedOn(c.remote(node)); !c.isPlacedOnRemotes() {
				c.fatalf("%s runs on %q", rsc, c.runningOn(rsc))
			}
		})
	}
}

// This test checks the recovery of a remote node after the result of an operation has been lost. While r0 is
// starting or stopping on the remote node, maintenance mode begins, and a network outage then causes the loss of
// the result. When maintenance mode ends, the cluster must reconnect to the remote node if the outage is over, and
// must fence the node otherwise. The simulation's checker fails the test if r0 starts elsewhere while it is active
// on the remote node.
func TestRemoteNodeIsRecoveredAfterAnOperationResultIsLost(t *testing.T) {
	parallel(t)
	for action, roles := range namedVariants(t, map[string][2]string{"start": {"Stopped", "Started"}, "stop": {"Started", "Stopped"}}) {
		t.Run(action, func(t *testing.T) {
			withControl(t, "the outage ends", func(t *testing.T, ends bool) {
				c := withEditedRemotes(t)
				c.setMeta("r0", "target-role", roles[0])
				c.runFor(5 * time.Second)
				c.slow["r0 "+action] = 6 * time.Second
				c.setMeta("r0", "target-role", roles[1])
				c.runFor(time.Second)
				c.setClusterOption("maintenance-mode", "true")
				c.runFor(time.Second)
				c.cutRemote(c.remote("far"), map[bool]time.Duration{true: 40 * time.Second, false: time.Hour}[ends])
				c.runFor(2 * time.Minute)
				c.setMeta("r0", "target-role", "Started")
				c.setClusterOption("maintenance-mode", "false")
				if c.runFor(3 * time.Minute); !c.allRunning() || ends != (c.fenced["far"] == 0) {
					c.fatalf("fenced: %v; r0 runs on %q", c.fenced, c.runningOn("r0"))
				}
			})
		})
	}
}
