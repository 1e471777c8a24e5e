// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks the recovery of a group that has lost its prerequisite. The group must stop completely before the
// prerequisite becomes active again. Node3 runs the prerequisite and is fenced. Node3 then rejoins while the group is
// still stopping on node2. Depending on the subtest, the prerequisite is a promoted instance, the only instance of a
// clone, or a resource set with require-all=false.
func TestDependentsRestartAfterLossOfOnlyCloneInstance(t *testing.T) {
	parallel(t)
	const order = `<rsc_order id="after" first="r0" then="g"/>`
	const onNode3 = `<rsc_location id="home" rsc="dbs" node="node3" score="1000"/>`
	for name, test := range namedVariants(t, map[string]struct{ meta, constraints, prerequisite string }{
		"promoted instance": {"", `<rsc_location id="home" rsc="dbs" role="Promoted" node="node3" score="1000"/>
<rsc_location id="next" rsc="dbs" role="Promoted" node="node1" score="500"/>
<rsc_order id="after" first="dbs" first-action="promote" then="g" then-action="start"/>`, promotedOf(cloned)},
		"only instance": {`<nvpair id="max" name="clone-max" value="1"/>`, onNode3 +
			`<rsc_location id="next" rsc="dbs" node="node1" score="500"/><rsc_order id="after" first="dbs" then="g"/>`, cloned},
		"set with require-all=false": {"", onNode3 + `<rsc_location id="only" rsc="dbs"><rule id="rule" score="-INFINITY">
<expression id="other" attribute="#uname" operation="ne" value="node3"/></rule></rsc_location><rsc_order id="after">
<resource_set id="either" sequential="false" require-all="false"><resource_ref id="r0"/><resource_ref id="dbs"/></resource_set>
<resource_set id="dependent"><resource_ref id="g"/></resource_set></rsc_order>`, "r0"},
	}) {
		t.Run(name, func(t *testing.T) {
			withControl(t, "the node rejoins", func(t *testing.T, rejoins bool) {
				config := strings.Replace(withDependentGroup(withPromotable(fencedConfig(), test.meta)), order, test.constraints, 1)
				c := newCluster(t, 1, 3, config).bootAndSettle()
				c.runFor(30 * time.Second)
				c.slow["r2 stop"], c.slow["r3 stop"], c.log = 10*time.Second, 10*time.Second, nil
				c.crash(2)
				c.awaitAgent(c.nodes[1], "r3", "stop", time.Minute)
				c.runFor(5 * time.Second)
				if rejoins {
					c.boot(2)
				}
				c.waitFor("the return of the prerequisite", time.Minute, c.runsOnce(test.prerequisite))
				if on := c.runningOn("r1"); on != "" {
					t.Errorf("the prerequisite returns while r1 still runs on %s", on)
				}
				c.runFor(20 * time.Minute)
				if c.countLogged("node2 stopped r1") == 0 {
					t.Error("r1 was never restarted")
				}
			})
		})
	}
}

// This test checks the recovery of db after its prerequisite r0 has been lost. The cluster must demote db before it
// starts r0 again. The order constraints are "start r0, then promote db" and "promote db, then start the group g".
// Node3 runs r0 and is fenced. Node3 then rejoins while the group is still stopping.
func TestInstanceIsDemotedAfterLossOfPrerequisite(t *testing.T) {
	parallel(t)
	withControl(t, "the node rejoins", func(t *testing.T, rejoins bool) {
		c := newCluster(t, 1, 3, strings.Replace(withDependentGroup(withPromotable(fencedConfig(), "")),
			`<rsc_order id="after" first="r0" then="g"/>`, `<rsc_location id="home" rsc="dbs" role="Promoted" node="node2" score="1000"/>
<rsc_order id="lower" first="r0" first-action="start" then="dbs" then-action="promote"/>
<rsc_order id="upper" first="dbs" first-action="promote" then="g" then-action="start"/>`, 1)).bootAndSettle()
		c.runFor(30 * time.Second)
		c.slow["r2 stop"], c.slow["r3 stop"], c.log = 10*time.Second, 10*time.Second, nil
		c.crash(2)
		c.awaitAgent(c.nodes[1], "r3", "stop", time.Minute)
		c.runFor(5 * time.Second)
		if rejoins {
			c.boot(2)
		}
		c.waitFor("the start of r0", time.Minute, c.runsOnce("r0"))
		if on := c.runningOn(promotedOf(cloned)); on != "" {
			t.Errorf("r0 starts again while db is still promoted on %s", on)
		}
		c.runFor(20 * time.Minute)
		if c.countLogged("Initiating demote") == 0 || c.countLogged("node2 stopped r1") == 0 {
			t.Errorf("db was demoted %d times, and r1 was stopped %d times", c.countLogged("Initiating demote"), c.countLogged("node2 stopped r1"))
		}
	})
}

// This test checks that a prerequisite does not count as lost merely because its operation history was erased. The
// resources that depend on the prerequisite must keep running while the prerequisite is probed.
func TestErasingHistoryOfPrerequisiteDoesNotRestartDependents(t *testing.T) {
	parallel(t)
	const promotedOn = `<rsc_location id="home" rsc="dbs" role="Promoted" node="NODE" score="1000"/>
<rsc_order id="upper" first="dbs" first-action="promote" then="g" then-action="start"/>`
	const onNode3 = `<rsc_location id="home" rsc="dbs" node="node3" score="1000"/>`
	const one = `<nvpair id="max" name="clone-max" value="1"/>`
	configs := map[string]struct{ meta, constraints string }{
		"promoted instance": {"", strings.Replace(promotedOn, "NODE", "node3", 1)},
		"only instance":     {one, onNode3 + `<rsc_order id="after" first="dbs" then="g"/>`},
		"clone-min": {
			`<nvpair id="min" name="clone-min" value="2"/>`, `<rsc_order id="after" first="dbs" then="g"/>`,
		},
		"promoted dependent": {"", strings.Replace(promotedOn, "NODE", "node2", 1) +
			`<rsc_order id="lower" first="r0" first-action="start" then="dbs" then-action="promote"/>`},
		"set with require-all=false": {one, onNode3 + `<rsc_order id="after">
<resource_set id="either" sequential="false" require-all="false"><resource_ref id="r0"/><resource_ref id="dbs"/></resource_set>
<resource_set id="dependent"><resource_ref id="g"/></resource_set></rsc_order>`},
	}
	events := map[string]func(*cluster){
		"refresh":                      func(c *cluster) { c.startRefresh("") },
		"refresh of the prerequisites": func(c *cluster) { c.startRefresh(cloned); c.startRefresh("r0") },
		"restart of the executor":      func(c *cluster) { c.nodes[2].lrm.restartCleanly(); c.killCRM(2, time.Second) },
	}
	for name, config := range namedVariants(t, configs) {
		for title, event := range namedVariants(t, events) {
			t.Run(name+"/"+title, func(t *testing.T) {
				text := withDependentGroup(withPromotable(fencedConfig(), config.meta))
				text = strings.Replace(text, `<rsc_order id="after" first="r0" then="g"/>`, config.constraints, 1)
				c := newCluster(t, 1, 3, text).bootAndSettle()
				c.runFor(30 * time.Second)
				c.slow[cloned+" monitor"], c.slow["r0 monitor"], c.log = 3*time.Second, 2*time.Second, nil
				event(c)
				c.runFor(2 * time.Minute)
				if c.countLogged("Initiating stop")+c.countLogged("Initiating demote") > 0 {
					c.fatalf("a healthy resource was stopped or demoted")
				}
			})
		}
	}
}
