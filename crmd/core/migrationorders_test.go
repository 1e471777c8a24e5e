// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// banXML keeps a resource off a node.
func banXML(id, node string) string {
	return fmt.Sprintf(`<rsc_location id="ban-%s-%s" rsc="%[1]s" node="%[2]s" score="-INFINITY"/>`, id, node)
}

// putInStandby does what "crm node standby" does.
func putInStandby(c *cluster, n *simNode) {
	c.tracef("EVENT standby of %s", n.name)
	c.modify("nodes", fmt.Sprintf(`<node id="%d" uname="%s"><instance_attributes id="%[2]s-attrs">
<nvpair id="%[2]s-standby" name="standby" value="on"/></instance_attributes></node>`, n.i+1, n.name))
}

// This test checks that a migration honors an order constraint between two interleaved clones. Each instance of
// the dependent clone needs the instance of the prerequisite clone on the same node. A prerequisite instance must
// therefore not migrate away until the dependent instance on its node has stopped or has been demoted.
func TestMigrationOfCloneInstanceWaitsForDependentInstance(t *testing.T) {
	parallel(t)
	for _, test := range variants(t, []struct{ ending, role, xml string }{
		{"stop", "", cloneXML("apps", plainXML("clapp"), "interleave=true", "clone-max=2")},
		{"demote", "+", cloneXML("apps", statefulXML("clapp"), "interleave=true", "promotable=true")},
	}) {
		t.Run(test.ending, func(t *testing.T) {
			withControl(t, "allow-migrate", func(t *testing.T, migrates bool) {
				base := plainXML("clbase", fmt.Sprint("allow-migrate=", migrates))
				l := layout{
					resources:   cloneXML("bases", base, "interleave=true", "clone-max=2") + test.xml,
					constraints: stackedXML("bases", "apps"+test.role),
				}
				c := newCluster(t, 1, 3, l.config())
				w := watchLayout(c, l)
				c.slow["clapp "+test.ending] = 10 * time.Second
				n := w.holders("clapp"+test.role, nil, false)[0]
				putInStandby(c, n)
				var alone time.Duration
				for range 600 {
					c.runFor(100 * time.Millisecond)
					if n.hasRole("clapp"+test.role) && !n.hasRole("clbase") {
						alone += 100 * time.Millisecond
					}
				}
				if n.hasRole("clbase") {
					t.Fatalf("clbase has not left %s\n%s", n.name, w.story())
				}
				if alone > 0 {
					t.Errorf("clapp kept its role on %s for %v without clbase\n%s", n.name, alone, w.story())
				}
			})
		})
	}
}

// This test checks that the order "stop batch, then start vm" also applies if vm arrives by live migration instead
// of being started. The resource vm must not become active on node2 before batch has stopped there.
func TestMigrationHonorsStopThenStartOrder(t *testing.T) {
	parallel(t)
	for _, symmetrical := range variants(t, []string{"false", "true"}) {
		t.Run("symmetrical="+symmetrical, func(t *testing.T) {
			withControl(t, "allow-migrate", func(t *testing.T, migrates bool) {
				l := layout{
					resources: plainXML("vm", fmt.Sprint("allow-migrate=", migrates)) + plainXML("batch"),
					constraints: homeXML("vm", "node1") + banXML("vm", "node3") + banXML("batch", "node1") + banXML("batch", "node3") +
						`<rsc_colocation id="apart" rsc="batch" with-rsc="vm" score="-INFINITY"/>
<rsc_order id="room" kind="Mandatory" first="batch" first-action="stop" then="vm" then-action="start" symmetrical="` +
						symmetrical + `"/>`,
				}
				c := newCluster(t, 1, 3, l.config())
				w := watchLayout(c, l)
				if c.runningOn("vm") != "node1" || c.runningOn("batch") != "node2" {
					t.Fatalf("vm runs on %q and batch on %q", c.runningOn("vm"), c.runningOn("batch"))
				}
				c.slow["batch stop"] = 10 * time.Second
				c.onAgent = func(n *simNode, op lrmd.Op) {
					w.see(n, op)
					if op.Resource == "vm" && (op.Action == "start" || op.Action == "migrate_from") && n.hasRole("batch") {
						w.report("%s of vm on %s before batch has stopped", op.Action, n.name)
					}
				}
				putInStandby(c, c.nodes[0])
				c.runFor(time.Minute)
				if len(w.broken) > 0 || c.runningOn("vm") != "node2" {
					t.Errorf("vm runs on %q\n%s", c.runningOn("vm"), w.story())
				}
			})
		})
	}
}
