// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd/queue"
)

// This test checks that the cluster finds a running service after a restart of the cluster stack, even if the
// executor's journal lists no resources. The executor of release 70c3bf3 leaves such an empty
// journal when it stops. The service r0 keeps running on node1 during the restart. The simulation fails the test
// if r0 is started on a second node.
func TestRunningServiceIsFoundDespiteEmptyJournal(t *testing.T) {
	parallel(t)
	for name, probes := range namedVariants(t, map[string]string{"probes enabled": "true", "probes disabled": "false"}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
			c.setClusterOption("enable-startup-probes", probes)
			c.modify("resources", `<primitive id="r0"><meta_attributes id="m">`+
				`<nvpair id="m1" name="resource-stickiness" value="INFINITY"/></meta_attributes></primitive>`)
			c.placeR0("node2")
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(time.Second)
			n := c.nodes[0]
			n.shutDown()
			c.waitFor("shutdown", time.Minute, n.hasLeft)
			c.runFor(5 * time.Second)
			n.lrm.begin(queue.Saved{LastCall: n.lrm.core.Left().LastCall})
			n.startCRM()
			c.runFor(10 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
			if c.runFor(time.Minute); c.runningOn("r0") != "node1" || c.countLogged("node1 stopped r0") > 0 {
				c.fatalf("r0 was stopped, and runs on %q", c.runningOn("r0"))
			}
			c.checkHistoriesMatchCIB()
		})
	}
}
