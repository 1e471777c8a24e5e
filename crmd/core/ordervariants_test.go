// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a migration waits for a resource set with require-all=false. A virtual machine needs at
// least one of two storage paths on its own node, so it must not migrate to a node before one of the paths has
// started there.
func TestMigrationWaitsForOneMemberOfResourceSet(t *testing.T) {
	parallel(t)
	withControl(t, "allow-migrate", func(t *testing.T, migrates bool) {
		l := layout{
			resources: cloneXML("ones", plainXML("clone1")) + cloneXML("twos", plainXML("clone2")) +
				plainXML("vm", fmt.Sprint("allow-migrate=", migrates)),
			constraints: `<rsc_order id="order"><resource_set id="paths" sequential="false" require-all="false">
<resource_ref id="ones"/><resource_ref id="twos"/></resource_set><resource_set id="then"><resource_ref id="vm"/></resource_set></rsc_order>
<rsc_location id="home" rsc="vm" node="node1" score="1000"/>`,
		}
		c := newCluster(t, 1, 3, l.config())
		w := watchLayout(c, l)
		switchStandby(c, c.nodes[0], "on")
		c.runFor(30 * time.Second)
		c.slow["clone1 start"], c.slow["clone2 start"] = 10*time.Second, 10*time.Second
		c.onAgent = func(n *simNode, op lrmd.Op) {
			w.see(n, op)
			if op.Resource == "vm" && (op.Action == "start" || op.Action == "migrate_from") && !n.hasRole("clone1") && !n.hasRole("clone2") {
				w.report("%s of vm on %s without a path", op.Action, n.name)
			}
		}
		switchStandby(c, c.nodes[0], "off")
		c.runFor(time.Minute)
		if len(w.broken) > 0 || c.runningOn("vm") != "node1" {
			t.Errorf("vm runs on %q\n%s", c.runningOn("vm"), w.story())
		}
	})
}

// This test checks that the order "stop batch, then start vm" blocks a live migration of vm if the stop of batch
// fails.
func TestFailedStopBlocksOrderedMigration(t *testing.T) {
	parallel(t)
	blocking := `<primitive id="batch" class="ocf" provider="pacemaker" type="Dummy"><operations>
<op id="batch-stop" name="stop" interval="0" on-fail="block"/></operations></primitive>`
	for name, batch := range namedVariants(t, map[string]string{
		"primitive": blocking, "group": `<group id="jobs">` + blocking + `</group>`, "clone": cloneXML("jobs", blocking),
	}) {
		for _, symmetrical := range variants(t, []string{"false", "true"}) {
			t.Run(name+"/symmetrical="+symmetrical, func(t *testing.T) {
				withControl(t, "allow-migrate", func(t *testing.T, migrates bool) {
					top := "jobs"
					if name == "primitive" {
						top = "batch"
					}
					l := layout{
						resources: plainXML("vm", fmt.Sprint("allow-migrate=", migrates)) + batch,
						constraints: homeXML("vm", "node1") + banXML("vm", "node3") + banXML(top, "node1") + banXML(top, "node3") +
							fmt.Sprintf(`<rsc_colocation id="apart" rsc="%s" with-rsc="vm" score="-INFINITY"/>
<rsc_order id="room" first="%[1]s" first-action="stop" then="vm" then-action="start" symmetrical="%s"/>`, top, symmetrical),
					}
					c := newCluster(t, 1, 3, l.config())
					w := watchLayout(c, l)
					if c.runningOn("vm") != "node1" || c.runningOn("batch") != "node2" {
						t.Fatalf("vm runs on %q and batch on %q", c.runningOn("vm"), c.runningOn("batch"))
					}
					c.failures["batch stop node2"] = 1
					putInStandby(c, c.nodes[0])
					c.runFor(time.Minute)
					if c.runningOn("vm") == "node2" {
						t.Errorf("vm runs on node2, although the stop of batch has failed there\n%s", w.story())
					}
				})
			})
		}
	}
}

// This test checks that the cluster never stops or demotes a resource while an order constraint blocks that action. The
// constraint is asymmetrical, and allows the action only after the resource "spare" has started. Because "spare" is
// disabled, it never starts. Each subtest uses a different event to make the blocked action necessary.
//
// As long as the action is blocked, the cluster must also leave the resource's prerequisite
// running, and must not start or promote the resource on another node.
func TestBlockedStopOrDemotionNeverRuns(t *testing.T) {
	parallel(t)
	kinds := []struct{ name, xml, then, role, ending string }{
		{"primitive", plainXML("b"), "b", "b", "stop"},
		{"group", groupXML("g", "b", "b2"), "g", "b", "stop"},
		{"clone", cloneXML("g", plainXML("clb"), "clone-max=1"), "g", "clb", "stop"},
		{"interleaved", cloneXML("g", plainXML("clb"), "clone-max=1", "interleave=true"), "g", "clb", "stop"},
		{"promoted", cloneXML("g", statefulXML("clb"), "promotable=true"), "g+", "clb+", "demote"},
		{"promoted-interleaved", cloneXML("g", statefulXML("clb"), "promotable=true", "interleave=true"), "g+", "clb+", "demote"},
		{"promoted-notify", cloneXML("g", statefulXML("clb"), "promotable=true", "notify=true"), "g+", "clb+", "demote"},
		{"promoted-stop", cloneXML("g", statefulXML("clb"), "promotable=true"), "g", "clb", "stop"},
	}
	bases := map[string]func(meta ...string) string{
		"primitive": func(meta ...string) string { return plainXML("clbase", meta...) },
		"clone": func(meta ...string) string {
			return cloneXML("bases", plainXML("clbase"), append(meta, "interleave=true")...)
		},
		"minimum": func(meta ...string) string {
			return cloneXML("bases", plainXML("clbase"), append(meta, "clone-min=2")...)
		},
	}
	for _, k := range variants(t, kinds) {
		for baseName, base := range namedVariants(t, bases) {
			for _, trigger := range variants(t, []string{"disable", "standby", "failure", "power"}) {
				if k.name == "promoted-stop" && baseName == "primitive" && trigger == "power" {
					// Skip this combination, in which the order cannot be kept. The dependent instances are not allowed
					// to stop, so they are still running when the lost prerequisite starts again.
					continue
				}
				t.Run(k.name+"/"+baseName+"/"+trigger, func(t *testing.T) {
					first := "bases"
					if baseName == "primitive" {
						first = "clbase"
					}
					top, _ := sideOf(k.then, "", "")
					id, _ := sideOf(k.role, "", "")
					l := layout{
						resources: plainXML("spare", "target-role=Stopped") + base() + k.xml,
						constraints: orderXML(first, k.then) + homeXML(first, "node1") + homeXML(top, "node1") + fmt.Sprintf(
							`<rsc_order id="order" first="spare" first-action="start" then="%s" then-action="%s" symmetrical="false"/>`, top, k.ending),
						needs: chainOf(false, "clbase", k.role), most: map[string]int{"clb+": 1, "b": 1},
					}
					c := newCluster(t, 1, 3, l.config())
					w := watchLayout(c, l)
					n := w.holders(k.role, nil, false)[0]
					c.onAgent = func(n *simNode, op lrmd.Op) {
						w.see(n, op)
						if op.Resource == id && op.Action == k.ending {
							w.report("%s of %s before spare has started", op.Action, id)
						}
					}
					switch trigger {
					case "disable":
						c.modifyElement(base("target-role=Stopped"))
					case "standby":
						putInStandby(c, n)
					case "failure":
						w.kill("clbase", n)
					case "power":
						w.powerOff(n)
					}
					c.runFor(time.Minute)
					if len(w.broken) > 0 {
						t.Errorf("%s", w.story())
					}
				})
			}
		}
	}
}

// This test checks that the order "stop vm, then start batch" also applies if vm migrates instead of stopping. The
// resource batch must not start on node1 until vm has left node1.
func TestDependentWaitsUntilResourceHasMigratedAway(t *testing.T) {
	parallel(t)
	vm := func(migrates bool) string { return plainXML("vm", fmt.Sprint("allow-migrate=", migrates)) }
	for _, symmetrical := range variants(t, []string{"false", "true"}) {
		for _, top := range variants(t, []string{"vm", "vms"}) {
			t.Run(top+"/symmetrical="+symmetrical, func(t *testing.T) {
				withControl(t, "allow-migrate", func(t *testing.T, migrates bool) {
					xml := vm(migrates)
					if top == "vms" {
						xml = `<group id="vms">` + xml + `</group>`
					}
					l := layout{
						resources: xml + plainXML("batch"),
						constraints: homeXML(top, "node1") + banXML("batch", "node2") + banXML("batch", "node3") +
							fmt.Sprintf(`<rsc_location id="wait" rsc="batch" node="node1" score="-INFINITY"/>
<rsc_location id="pin" rsc="%s" node="node1" score="INFINITY"/>
<rsc_order id="room" first="%[1]s" first-action="stop" then="batch" then-action="start" symmetrical="%s"/>`, top, symmetrical),
					}
					c := newCluster(t, 1, 3, l.config())
					w := watchLayout(c, l)
					if c.runningOn("vm") != "node1" || c.runningOn("batch") != "" {
						t.Fatalf("vm runs on %q and batch on %q", c.runningOn("vm"), c.runningOn("batch"))
					}
					c.slow["vm stop"], c.slow["vm migrate_to"] = 10*time.Second, 10*time.Second
					c.onAgent = func(n *simNode, op lrmd.Op) {
						w.see(n, op)
						if op.Resource == "batch" && op.Action == "start" && (n.hasRole("vm") || n.isRunningAction("vm", "migrate_to")) {
							w.report("start of batch on %s before vm has left", n.name)
						}
					}
					c.modify("constraints", banXML(top, "node1")+`<rsc_location id="wait" rsc="batch" node="node1" score="0"/>`)
					c.runFor(time.Minute)
					if len(w.broken) > 0 || c.runningOn("batch") != "node1" {
						t.Errorf("batch runs on %q\n%s", c.runningOn("batch"), w.story())
					}
				})
			})
		}
	}
}
