// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"testing"
	"time"
)

// This test checks that the former target of a live migration is not fenced after a clean shutdown. The service
// migrates from node3 to node2. Node3 shuts down, node2 shuts down later, and node3 then starts again. The cluster
// must not fence any node.
func TestFormerMigrationTargetIsNotFenced(t *testing.T) {
	for title, refreshes := range map[string]bool{"control": false, "refresh": true} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 5)
			c.start(1)
			c.awaitOnline(1)
			c.start(2, 3, 4, 5)
			c.awaitOnline(1, 2, 3, 4, 5)
			c.loadConfig(1, fenceDevice+service+" meta allow-migrate=true"+preferNode3+"\nlocation spare svc 50: node2")
			c.awaitService(3)
			c.awaitIdle(1)
			c.write("slow-migrate_from", 0o644, "6")
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitText("actions.log", "migrate_from")
			if refreshes {
				c.run(1, "crm_resource --refresh")
			}
			c.stop(3)
			c.check(os.Remove(c.path("slow-migrate_from")))
			c.awaitIdle(1)
			c.pause(4 * time.Second)
			c.stop(2)
			c.powerOff(3)
			c.start(3)
			c.awaitOutput(1, "crm_node -q", "1")
			c.pause(10 * time.Second)
			if c.fencings() > 0 {
				t.Error("a node was fenced after a clean shutdown")
			}
		})
	}
}
