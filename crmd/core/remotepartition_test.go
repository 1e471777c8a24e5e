// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// The simulation's checker fails these tests if a resource is started or promoted on a second node.

func TestFreezePolicyCausesNoDuplicateStartOnRemoteNode(t *testing.T) {
	parallel(t)
	withControl(t, "no-quorum-policy=freeze", func(t *testing.T, freezes bool) {
		c := withEditedRemotes(t)
		far := c.remote("far")
		holder := c.nodes[c.holderOf(far)]
		if freezes {
			c.setClusterOption("no-quorum-policy", "freeze")
		}
		c.setMeta("r2", "migration-threshold", "1")
		c.modify("constraints", `<rsc_location id="home" rsc="r2" node="`+holder.name+`" score="1000"/>`)
		c.runFor(5 * time.Second)

		// Make every new connection to the remote node fail. This imitates a network split after which only the
		// connection's current host can reach the remote node. Also make fencing fail for the first 15 s.
		c.slow["far start"] = 19 * time.Second
		for _, n := range c.nodes {
			c.failures["far start "+n.name] = 1
		}
		works := c.now + 15*time.Second
		c.fenceOK = func(string) bool { return c.now > works }
		c.split(map[int]int{holder.i: 1})
		c.runFor(2 * time.Second)
		holder.lrm.end("r2")
		c.waitFor("recovery", 5*time.Minute, func() bool { return !holder.up && !far.up && c.allRunning() })
	})
}

func TestFreezePolicyPreventsRestartsOnRemoteNode(t *testing.T) {
	parallel(t)
	withControl(t, "no quorum", func(t *testing.T, splits bool) {
		c := withEditedRemotes(t)
		far := c.remote("far")
		c.setClusterOption("no-quorum-policy", "freeze")
		c.slow["far start"] = 19 * time.Second
		c.fenceOK = func(string) bool { return false }
		if splits {
			c.split(map[int]int{c.holderOf(far): 1})
		}
		c.runFor(2 * time.Second)
		far.lrm.end("r0")
		if c.runFor(15 * time.Second); far.lrm.active["r0"] == splits {
			c.fatalf("r0 runs on %q", c.runningOn("r0"))
		}
	})
}

// This test checks that a fencing race does not make r2 run twice. The two-node cluster has
// no-quorum-policy=ignore, so both nodes are allowed to run resources after a split. One of the nodes hosts a
// remote connection. Just before the split, the DC tells this host to start r2 on the remote node, or to migrate
// r2 there. The host then loses the fencing race.
func TestFencingRaceCausesNoDuplicateStartOnRemoteNode(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"start", "migrate_to"}) {
		t.Run(action, func(t *testing.T) {
			c := newCluster(t, 1, 2, withOption(fencedConfig(), "no-quorum-policy", "ignore")).withRemotes("")
			for i := range c.nodes {
				c.boot(i)
			}
			c.waitFor("resources on the remote nodes", time.Minute, c.isPlacedOnRemotes)
			holder := c.nodes[c.holderOf(c.remote("far"))]
			c.modify("constraints", `<rsc_location id="home" rsc="r2" node="`+holder.name+`" score="100"/>`)
			c.runFor(5 * time.Second)
			c.setMeta("r2", "allow-migrate", strconv.FormatBool(action == "migrate_to"))

			works := c.now + 10*time.Second
			c.fenceOK = func(target string) bool { return target == holder.name && c.now > works }
			c.slow["far start"] = 5 * time.Second
			c.writeTakes[holder.name] = 1010 * time.Millisecond // The pending record is written after the ring has split.
			order := "executing - rsc:r2 action:" + action
			before := c.countLogged(order)
			c.dc().write(0, func(o *simNode) (cib.Version, error) {
				data := `<constraints><rsc_location id="away" rsc="r2" node="far" score="1000"/></constraints>`
				return o.apply(cib.Request{Op: cib.OpModify, Section: "constraints", CanCreate: true, Data: []byte(data)})
			})
			for c.countLogged(order) == before && c.now < works {
				c.runFor(100 * time.Microsecond)
			}
			c.split(map[int]int{holder.i: 1})
			if c.runFor(3 * time.Second); c.runningOn("r2") == "far" || action == "migrate_to" && !holder.lrm.active["r2"] {
				c.fatalf("the isolated holder ran %s", action)
			}
			c.waitFor("recovery", 5*time.Minute, func() bool { return !holder.up && c.allConnected() && c.isIdle() && c.allRunning() })
		})
	}
}
