// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// forEachOrderForm runs a test for each form of order constraint: with a resource set, and with a plain pair of
// resources. In the constraint, the clone "stores" comes first. The argument "then" names the resource that comes
// second.
func forEachOrderForm(t *testing.T, then, attributes string, test func(t *testing.T, order string, meta []string)) {
	for _, form := range variants(t, [][2]string{
		{"set", `<rsc_order id="order" %s><resource_set id="both">
<resource_ref id="stores"/><resource_ref id="%s"/></resource_set></rsc_order>`},
		{"pair", `<rsc_order id="order" %s first="stores" then="%s"/>`},
	}) {
		t.Run(form[0], func(t *testing.T) {
			withControl(t, "clone-min", func(t *testing.T, hasMinimum bool) {
				meta := []string{"interleave=true"}
				if hasMinimum {
					meta = append(meta, "clone-min=2")
				}
				test(t, fmt.Sprintf(form[1], attributes, then), meta)
			})
		})
	}
}

func switchStandby(c *cluster, n *simNode, value string) {
	c.tracef("EVENT standby=%s for %s", value, n.name)
	c.modify("nodes", fmt.Sprintf(`<node id="%d" uname="%s"><instance_attributes id="%[2]s-attrs">
<nvpair id="%[2]s-standby" name="standby" value="%s"/></instance_attributes></node>`, n.i+1, n.name, value))
}

// This test checks that a virtual machine does not migrate to a node before the storage clone has started on that
// node. The migration is triggered when the virtual machine's preferred node, node1, returns from standby.
func TestMigrationWaitsForPrerequisiteWithCloneMin(t *testing.T) {
	parallel(t)
	forEachOrderForm(t, "vm", "", func(t *testing.T, order string, meta []string) {
		l := layout{
			resources: cloneXML("stores", plainXML("clstore"), meta...) + plainXML("vm", "allow-migrate=true"),
			constraints: order + `<rsc_colocation id="beside" rsc="vm" with-rsc="stores" score="INFINITY"/>
<rsc_location id="home" rsc="vm" node="node1" score="1000"/>`,
			needs: chainOf(true, "clstore", "vm"),
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		switchStandby(c, c.nodes[0], "on")
		c.runFor(30 * time.Second)
		c.slow["clstore start"] = 10 * time.Second
		switchStandby(c, c.nodes[0], "off")
		c.runFor(time.Minute)
		if len(w.broken) > 0 || c.runningOn("vm") != "node1" {
			t.Errorf("vm runs on %q\n%s", c.runningOn("vm"), w.story())
		}
	})
}

// This test checks that an order between two clones stays interleaved when the first clone has clone-min. Each
// instance of the application clone needs the storage instance on its own node. The storage fails to start on
// node1, so the application must not start on node1.
func TestCloneMinPreservesInterleaving(t *testing.T) {
	parallel(t)
	forEachOrderForm(t, "apps", "", func(t *testing.T, order string, meta []string) {
		l := layout{
			resources:   cloneXML("stores", plainXML("clstore"), meta...) + cloneXML("apps", plainXML("clapp"), "interleave=true"),
			constraints: order + `<rsc_colocation id="beside" rsc="apps" with-rsc="stores" score="INFINITY"/>`,
			needs:       chainOf(true, "clstore", "clapp"),
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		switchStandby(c, c.nodes[0], "on")
		c.runFor(30 * time.Second)
		c.failures["clstore start node1"] = 1
		switchStandby(c, c.nodes[0], "off")
		c.runFor(time.Minute)
		if len(w.broken) > 0 {
			t.Errorf("clstore runs on %q and clapp on %q\n%s", c.runningOn("clstore"), c.runningOn("clapp"), w.story())
		}
	})
}

// This test checks that stopping a prerequisite leaves the dependent resource running if the order is
// asymmetrical. Such an order only delays the start of the dependent resource.
func TestAsymmetricalOrderWithCloneMinDoesNotStopDependent(t *testing.T) {
	parallel(t)
	forEachOrderForm(t, "app", `symmetrical="false"`, func(t *testing.T, order string, meta []string) {
		l := layout{
			resources:   cloneXML("stores", plainXML("clstore"), meta...) + plainXML("app"),
			constraints: order,
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		before := c.runningOn("app")
		c.modifyElement(cloneXML("stores", plainXML("clstore"), append(meta, "target-role=Stopped")...))
		c.runFor(time.Minute)
		if before == "" || c.runningOn("app") != before {
			t.Errorf("app ran on %q, and now runs on %q\n%s", before, c.runningOn("app"), w.story())
		}
	})
}

// This test checks that clone-min counts running instances, not promoted ones. A clone with clone-min=2 has three
// running instances, of which one is promoted. A resource that is ordered after the promotion must start.
func TestCloneMinCountsRunningInstancesNotPromotedOnes(t *testing.T) {
	parallel(t)
	withControl(t, "clone-min", func(t *testing.T, hasMinimum bool) {
		meta := []string{"promotable=true"}
		if hasMinimum {
			meta = append(meta, "clone-min=2")
		}
		l := layout{
			resources: cloneXML("dbs", statefulXML("cldb"), meta...) + plainXML("app"),
			constraints: `<rsc_order id="order"><resource_set id="first" action="promote"><resource_ref id="dbs"/></resource_set>
<resource_set id="then" action="start"><resource_ref id="app"/></resource_set></rsc_order>`,
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		c.runFor(time.Minute)
		if c.runningOn("app") == "" {
			_, reply := runScheduler(c.dc().root.Copy(), c.time().Wall)
			t.Errorf("app is stopped; cldb runs on %q, %d promoted; warnings: %q",
				c.runningOn("cldb"), len(w.holders("cldb+", nil, false)), reply.Warnings)
		}
	})
}

// This test checks that an instance of an interleaved application clone restarts when the storage instance on the
// same node fails.
func TestDependentInstanceRestartsDespiteCloneMin(t *testing.T) {
	parallel(t)
	forEachOrderForm(t, "apps", "", func(t *testing.T, order string, meta []string) {
		l := layout{
			resources:   cloneXML("stores", plainXML("clstore"), meta...) + cloneXML("apps", plainXML("clapp"), "interleave=true"),
			constraints: order + `<rsc_colocation id="beside" rsc="apps" with-rsc="stores" score="INFINITY"/>`,
			needs:       chainOf(true, "clstore", "clapp"),
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		c.slow["clstore start"] = 5 * time.Second
		w.kill("clstore", c.nodes[0])
		c.runFor(time.Minute)
		if w.checkSettled(); len(w.broken) > 0 {
			t.Error(w.story())
		}
	})
}
