// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a DC without quorum does not fence a node that returns after a crash. Four of five nodes
// crash, and only the DC keeps running. The test makes every attempt to fence the DC fail. One of the crashed
// nodes then boots. That node must not be fenced, even though the resource of the fence device moves to it.
func TestInquorateDCDoesNotFenceReturningNode(t *testing.T) {
	parallel(t)
	for _, policy := range variants(t, []string{"stop", "suicide"}) {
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

// This test checks that a resource with requires=quorum does not start on a node that joins a partition without
// quorum. The node shuts down cleanly, the cluster splits, and the node then boots on the minority side.
func TestNodeStartsNothingAfterJoiningMinority(t *testing.T) {
	parallel(t)
	for _, policy := range variants(t, []string{"stop", "suicide"}) {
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
