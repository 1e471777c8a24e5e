// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
)

// The simulation's checker fails these tests if a resource is started or promoted on a second node.

// deleteElement removes the element with the given ID from the configuration.
func (c *cluster) deleteElement(id string) {
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpDelete, XPath: "/cib/configuration//*[@id='" + id + "']"})
	})
	c.runFor(20 * time.Millisecond)
}

func TestRemovedGuestIsStoppedBeforeResourceRecovery(t *testing.T) {
	parallel(t)
	for name, id := range namedVariants(t, map[string]string{"the container": "vm", "remote-node": "vm-n"}) {
		withControl(t, "a stop fails after deleting "+name, func(t *testing.T, fails bool) {
			c := withEditedRemotes(t)
			c.slow["vm stop"] = 10 * time.Second
			if fails {
				c.failures["r1 stop inner"] = 1
			}
			c.deleteElement(id)
			c.runFor(time.Minute)
			if on := c.runningOn("r1"); on == "" || on == "inner" {
				c.fatalf("r1 runs on %q", on)
			}
		})
	}
	withControl(t, "the container is deleted during its recovery", func(t *testing.T, deletes bool) {
		c := withEditedRemotes(t)
		c.slow["vm stop"] = 10 * time.Second
		c.cutRemote(c.remote("inner"), time.Hour)
		c.waitFor("the stop", time.Minute, func() bool { return c.countLogged("Initiating stop operation vm_stop_0") > 0 })
		if deletes {
			c.deleteElement("vm")
		}
		c.runFor(time.Minute)
	})
}

func TestResourcesOfRemovedGuestAreRecoveredAfterRefresh(t *testing.T) {
	parallel(t)
	for _, id := range variants(t, []string{"vm", "vm-n"}) {
		c := withEditedRemotes(t)
		c.slow["vm stop"] = 10 * time.Second
		c.failures["r1 stop inner"] = 1
		c.deleteElement(id)
		c.runFor(3 * time.Second)
		c.cleanUp(crmd.CleanupRequest{})
		c.runFor(time.Minute)
		if on := c.runningOn("r1"); on == "" || on == "inner" {
			c.fatalf("r1 runs on %q", on)
		}
		c.checkNoHistoryOf("inner")
	}
}

// checkNoHistoryOf fails the test if a cluster node still has a history of the resource.
func (c *cluster) checkNoHistoryOf(rsc string) {
	v := c.dc().core.view
	for _, n := range v.Peers.All() {
		if v.HistoryOf(n.UUID(), rsc) != nil {
			c.fatalf("%s still has a history of %s", n.Name, rsc)
		}
	}
}

const statefulPrimitive = `<primitive id="` + cloned + `" class="ocf" provider="pacemaker" type="Stateful"><operations>
<op id="bm" name="monitor" interval="10s"/><op id="bp" name="monitor" interval="9s" role="Promoted"/></operations></primitive>`

// formedWithBundle forms a cluster with a promotable bundle that has two replicas. The argument "last" names the
// replica that is slower to connect.
func formedWithBundle(t *testing.T, last string) *cluster {
	t.Helper()
	c := newCluster(t, 1, 3, strings.Replace(fencedConfig(), "</resources>", `<bundle id="box">
<podman image="i" replicas="2" promoted-max="1"/><network control-port="3122"/>`+statefulPrimitive+`</bundle></resources>`, 1))
	c.addRemote("box-0", "box-podman-0")
	c.addRemote("box-1", "box-podman-1")
	c.slow[last+" start"] = time.Second
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("promotion", time.Minute, func() bool { return c.isIdle() && c.allConnected() && c.runningOn(promotedOf(cloned)) != "" })
	c.runFor(5 * time.Second)
	return c
}

func TestBundleScalesDownRegardlessOfReplicaConnectionOrder(t *testing.T) {
	parallel(t)
	withControl(t, "the removed replica connected first", func(t *testing.T, first bool) {
		c := formedWithBundle(t, map[bool]string{false: "box-1", true: "box-0"}[first])
		before := c.graphs
		c.modify("resources", `<bundle id="box"><podman replicas="1"/></bundle>`)
		c.runFor(15 * time.Second)
		if !c.isIdle() || c.remote("box-1").up || c.runningOn(promotedOf(cloned)) != "box-0" {
			c.fatalf("after %d transitions, %s runs on %s and is promoted on %q",
				c.graphs-before, cloned, c.runningOn(cloned), c.runningOn(promotedOf(cloned)))
		}
	})
}

func TestPromotionWaitsForStopOfRemovedReplica(t *testing.T) {
	parallel(t)
	const clone = `<clone id="set"><meta_attributes id="sm"><nvpair id="sp" name="promotable" value="true"/></meta_attributes>` +
		statefulPrimitive + `</clone>`
	for name, remove := range namedVariants(t, map[string]func(c *cluster){
		"the bundle shrinks": func(c *cluster) { c.modify("resources", `<bundle id="box"><podman replicas="1"/></bundle>`) },
		"a clone replaces the bundle": func(c *cluster) {
			c.dc().write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpReplace, XPath: "//bundle", Data: []byte(clone)})
			})
		},
	}) {
		withControl(t, name+" and a stop fails", func(t *testing.T, fails bool) {
			c := formedWithBundle(t, "box-0")
			c.modify("constraints", `<rsc_location id="lead" rsc="box" role="Promoted" node="box-1" score="INFINITY"/>`)
			c.waitFor("promotion", time.Minute, func() bool { return c.isIdle() && c.runningOn(promotedOf(cloned)) == "box-1" })
			c.deleteElement("lead")
			c.slow["box-podman-1 stop"] = 10 * time.Second
			if fails {
				c.failures[cloned+" demote box-1"], c.failures[cloned+" stop box-1"] = 1, 1
			}
			remove(c)
			c.runFor(time.Minute)
			if on := c.runningOn(promotedOf(cloned)); !c.isIdle() || c.remote("box-1").up || on == "" {
				c.fatalf("%s runs on %s and is promoted on %q", cloned, c.runningOn(cloned), on)
			}
			c.checkNoHistoryOf("box-1")
			c.checkNoHistoryOf("box-podman-1")
		})
	}
}
