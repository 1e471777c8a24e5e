// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that a healthy VM on node1 is not disturbed when node3 reboots after being fenced from storage.
// The VM's agent returns an error on any node that cannot read the VM's disks. A probe of the VM on node3 would
// therefore fail until node3 has been unfenced.
func TestVMKeepsRunningWhenFencedPeerReboots(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		migrates string
		actions  []string // the actions that fail without disks
	}{
		"control":             {"false", []string{"monitor", "stop"}},
		"probe fails":         {"true", []string{"monitor"}},
		"probe and stop fail": {"true", []string{"monitor", "stop"}},
	}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 3, preferNode(withStorageFencing(fencedConfig()), "node1", "r0")).bootAndSettle()
			c.setMeta("r0", "allow-migrate", tc.migrates)
			c.runFor(10 * time.Second)
			lost := c.nodes[2]
			c.crash(lost.i)
			c.runFor(time.Minute)
			runs, stops := len(c.fenceRuns), c.countLogged("node1 stopped r0")
			c.onAgent = func(n *simNode, op lrmd.Op) {
				clear(c.failures)
				for _, e := range c.fenceRuns[runs:] {
					if e.Run.Target == lost.name && e.Run.Action == "on" {
						return
					}
				}
				for _, action := range tc.actions {
					c.failures["r0 "+action+" node3"] = 1
				}
			}
			c.reboots = true
			c.boot(lost.i)
			c.runFor(3 * time.Minute)
			if got := c.countLogged("node1 stopped r0") - stops; got > 0 || c.fenced[lost.name] > 1 {
				t.Errorf("the healthy VM was stopped %d times and runs on %v; the node was fenced %d times",
					got, c.check.where("r0"), c.fenced[lost.name])
			}
		})
	}
}
