// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// The target of a migration shuts down in maintenance mode. Only the history of the source node shows that the
// resource may run on the target. If that history is lost, the cluster must not conclude that the target is idle.
func TestDepartedMigrationTargetIsFencedAfterStatusLoss(t *testing.T) {
	for name, restart := range map[string]bool{"same controllers": false, "restarted controllers": true} {
		t.Run(name, func(t *testing.T) {
			c := clusterMidMigration(t, "node2")
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(100 * time.Millisecond)
			c.requestShutdown(1)
			c.runFor(10 * time.Second)
			c.crash(1) // The node leaves the ring too.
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
