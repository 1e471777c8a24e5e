// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// preferNode adds location constraints that make the resources prefer a node.
func preferNode(config, node string, ids ...string) string {
	config = strings.Replace(config, "<constraints/>", "<constraints></constraints>", 1)
	for _, id := range ids {
		location := `<rsc_location id="prefer-` + id + `" rsc="` + id + `" node="` + node + `" score="100"/>`
		config = strings.Replace(config, "</constraints>", location+"</constraints>", 1)
	}
	return config
}

// withAddress adds the parameter ip to r0.
func withAddress(config string) string {
	const params = `<instance_attributes id="p"><nvpair id="p1" name="ip" value="192.0.2.7"/></instance_attributes>`
	return strings.Replace(config, `<operations><op id="r0m"`, params+`<operations><op id="r0m"`, 1)
}

// startRefresh does what crm_resource --refresh does. An empty name means all resources.
func (c *cluster) startRefresh(rsc string) {
	c.tracef("refresh of %q", rsc)
	c.dc().handleEvent(step.Cleanup{Token: step.Token(1<<41 + c.seq), Req: crmd.CleanupRequest{Resource: rsc}})
}

// awaitAgent runs the cluster until a node runs an action of a resource, and returns that operation.
func (c *cluster) awaitAgent(n *simNode, rsc, action string, within time.Duration) lrmd.Op {
	var found lrmd.Op
	c.waitFor(action+" of "+rsc+" on "+n.name, within, func() bool {
		for _, op := range n.lrm.runs {
			if op.Resource == rsc && op.Action == action {
				found = op
			}
		}
		return found.Resource != ""
	})
	return found
}

func TestFencedNodeStopsARefreshedResourceWithItsParameters(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, withAddress(preferNode(withStorageFencing(fencedConfig()), "node3", "r0")))
	c.bootAndSettle().startRefresh("")
	c.runFor(time.Minute)
	c.slow["r0 stop"] = 5 * time.Second
	c.fenceAsOperator(2)
	if op := c.awaitAgent(c.nodes[2], "r0", "stop", 3*time.Second); op.Params["ip"] != "192.0.2.7" {
		c.fatalf("r0 is stopped with the parameters %v", op.Params)
	}
}

func TestFencedHostStopsResourcesInAGuestBeforeTheGuestItself(t *testing.T) {
	parallel(t)
	for name, fails := range namedVariants(t, map[string]bool{"stop succeeds": false, "stop fails": true}) {
		t.Run(name, func(t *testing.T) {
			c, _ := formedWithRemotes(t, 1, "")
			c.devicesLie = true // The host keeps running after its fencing.
			guest := c.remote("inner")
			host := guest.far.host
			c.slow["r1 stop"], c.slow["vm stop"] = 2*time.Second, time.Second
			if fails {
				c.failures["r1 stop inner"] = 1
			}
			c.fenceAsOperator(host.i)
			c.awaitAgent(guest, "r1", "stop", 5*time.Second)
			c.awaitAgent(host, "vm", "stop", 5*time.Second)
			if guest.lrm.active["r1"] != fails || len(guest.lrm.runs) > 0 {
				c.fatalf("the container stops while r1 is active or stopping")
			}
			c.waitFor("recovery", time.Minute, c.isPlacedOnRemotes)
			if c.resets > 0 {
				c.fatalf("the host reset itself")
			}
		})
	}
}
