// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
)

// diskClusterWithoutNode3 starts node1 and node2 with storage fencing. Node3 has shut down cleanly.
func diskClusterWithoutNode3(t *testing.T) (*cluster, *simNode) {
	t.Helper()
	c := newCluster(t, 2, 3, strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_disk", 1)).bootAndSettle()
	n := c.nodes[2]
	n.shutDown()
	c.waitFor("shutdown", time.Minute, n.hasLeft)
	c.crash(n.i)
	c.runFor(10 * time.Second)
	c.fenceRuns = nil
	return c, n
}

// This test checks that a new DC does not accept an unfencing that used an outdated configuration. A disk is added
// to the fencing configuration while node3 is being unfenced, and then the DC changes. The fence agent that is
// already running does not know about the new disk, so node3 must be unfenced again.
func TestNewDCRepeatsAnUnfencingThatUsedOldParameters(t *testing.T) {
	parallel(t)
	for name, change := range namedVariants(t, map[string]string{
		"parameter": deviceParameter("devices", "/dev/new"),
		"device": `<resources><primitive id="port" class="stonith" type="fence_disk">
<instance_attributes id="pi"><nvpair id="pi1" name="devices" value="/dev/new"/></instance_attributes>
<meta_attributes id="pm"><nvpair id="pm1" name="provides" value="unfencing"/></meta_attributes></primitive></resources>`,
	}) {
		t.Run(name, func(t *testing.T) {
			c, n := diskClusterWithoutNode3(t)
			c.fenceAnswerDelay = 15 * time.Second
			c.boot(n.i)
			c.waitFor("the unfencing", time.Minute, func() bool { return c.unfencings(n) > 0 })
			c.runFor(time.Second)
			c.fenceAnswerDelay = 0
			c.dc().write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(change)})
			})
			c.runFor(time.Second)
			c.killCRM(c.dc().i, 100*time.Millisecond)
			c.runFor(2 * time.Minute)
			if !slices.ContainsFunc(c.fenceRuns, func(e step.RunFence) bool {
				return e.Run.Target == n.name && e.Run.Action == "on" && e.Device.Params["devices"] == "/dev/new"
			}) {
				c.fatalf("%s was never given access to the new disk", n.name)
			}
		})
	}
}

// This test checks that the unfencing of a lost node is not retried. A fence agent hangs while it is unfencing a
// node, and the node then crashes. The fencing of the node has to wait for the hung agent, but must not be delayed
// by further attempts to unfence the node.
func TestUnfencingOfALostNodeIsNotRetried(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 5, withStorageFencing(fencedConfig())).bootAndSettle()
	n := c.nodes[(c.dc().i+1)%5]
	c.deadDevice, c.fenceRuns = "fence", nil
	n.write(0, func(o *simNode) (cib.Version, error) {
		return o.attr(cib.AttrUpdate{Node: n.name, Name: "#node-unfenced", Value: "0"})
	})
	c.waitFor("the unfencing", time.Minute, func() bool { return c.unfencings(n) > 0 })
	c.crash(n.i)
	c.waitFor("the fencing", 10*time.Minute, func() bool { return c.fenceRuns[len(c.fenceRuns)-1].Run.Action != "on" })
	if got := c.unfencings(n); got != 1 {
		c.fatalf("the fencing waited for %d attempts to unfence the lost node", got)
	}
}
