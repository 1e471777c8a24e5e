// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that the target node of a migration is fenced even if the record of the migration is lost.
// While a resource is migrating to node2, node2 shuts down in maintenance mode. The only evidence that the
// resource might be running on node2 is in the source node's operation history. The test then erases the status
// section, which contains that history. The cluster must still assume that node2 might run the resource, and must
// fence node2 when maintenance mode ends.
func TestMigrationTargetIsFencedAfterLossOfStatusSection(t *testing.T) {
	parallel(t)
	for name, restart := range namedVariants(t, map[string]bool{"same controllers": false, "restarted controllers": true}) {
		t.Run(name, func(t *testing.T) {
			c := clusterMidMigration(t, "node2")
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(100 * time.Millisecond)
			c.requestShutdown(1)
			c.runFor(10 * time.Second)
			c.crash(1) // Power off the machine, so that the node also leaves the ring.
			c.runFor(10 * time.Second)
			if restart {
				for _, i := range []int{0, 2} {
					c.killCRM(i, 100*time.Millisecond)
					c.runFor(10 * time.Second)
				}
			}
			if len(c.fenced) > 0 || !c.dc().core.view.IsMigrationTarget("2") {
				c.fatalf("setup: the migration is over; fenced %v", c.fenced)
			}
			c.nodes[0].write(0, func(o *simNode) (cib.Version, error) {
				return o.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")})
			})
			c.runFor(10 * time.Second)
			c.nodes[0].changeOption("maintenance-mode", "false")
			if c.runFor(time.Minute); c.fenced["node2"] == 0 {
				c.fatalf("fenced %v, want node2", c.fenced)
			}
		})
	}
}
