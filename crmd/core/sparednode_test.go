// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// The DC has lost quorum, and its own power switch is broken. The other nodes return one by one. They must be spared,
// although the resource of the fence device moves to the first of them.
func TestReturningNodesAreSparedWithAPlainPowerSwitch(t *testing.T) {
	for _, policy := range []string{"stop", "suicide"} {
		t.Run(policy, func(t *testing.T) {
			c := newCluster(t, 1, 5, withOption(fencedConfig(), "no-quorum-policy", policy)).bootAndSettle()
			dc := c.dc()
			c.modify("constraints", `<rsc_location id="device" rsc="fence" node="`+dc.name+`" score="1000"/>`)
			c.runFor(10 * time.Second)
			c.fenceOK = func(target string) bool { return target != dc.name }
			for i := 1; i < 5; i++ {
				c.crash((dc.i + i) % 5)
			}
			c.runFor(30 * time.Second)
			first := c.nodes[(dc.i+1)%5]
			c.boot(first.i)
			c.runFor(2 * time.Minute)
			c.wantFencings(first.name, 0)
		})
	}
}

// A node is shut down, and later boots on the side of a split that has no quorum. A resource that requires quorum must
// not start there.
func TestNodeThatJoinsWithoutQuorumStartsNothing(t *testing.T) {
	for _, policy := range []string{"stop", "suicide"} {
		t.Run(policy, func(t *testing.T) {
			c := newCluster(t, 1, 5, withOption(fencedConfig(), "no-quorum-policy", policy)).bootAndSettle()
			dc := c.dc()
			late := c.nodes[(dc.i+1)%5]
			c.setMeta("r0", "requires", "quorum")
			c.modify("constraints", `<rsc_location id="home" rsc="r0"><rule id="only" score="-INFINITY">
<expression id="others" attribute="#uname" operation="ne" value="`+late.name+`"/></rule></rsc_location>`)
			c.runFor(10 * time.Second)
			late.shutDown()
			c.runFor(30 * time.Second)
			c.crash(late.i)
			c.fenceOK = func(target string) bool { return target != dc.name }
			c.onAgent = func(n *simNode, op lrmd.Op) {
				if n == late && op.Resource == "r0" && op.Action == "start" {
					t.Fatalf("%s starts r0 without quorum", n.name)
				}
			}
			c.split(map[int]int{dc.i: 1, late.i: 1})
			c.runFor(10 * time.Second)
			c.boot(late.i)
			c.runFor(2 * time.Minute)
		})
	}
}
