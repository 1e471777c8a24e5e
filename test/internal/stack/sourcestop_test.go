// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that a clone instance does not migrate to a node on which another instance is still stopping.
// One instance has migrated away from node2, and the stop that ends this migration is still running on node2. If a
// second instance migrated to node2 now, the stop would kill the second instance. In the control case, the stop
// finishes first.
func TestCloneInstanceDoesNotMigrateToNodeWithPendingStop(t *testing.T) {
	for kind, delay := range map[string]string{"control": "60s", "scenario": "8s"} {
		v := variant{meta: [][3]string{{"vm-meta", "allow-migrate", "true"}}, text: `cluster nodes=3
resource name=vm migrate_to=2s migrate_from=15s stop=40s prefer=node2 kind=clone max=2
ban resource=vm node=node2 for=19s
write on=stop after=1s
standby node=node3 after=` + delay}
		for timing := range 8 {
			t.Run(fmt.Sprint(kind, "/", timing), func(t *testing.T) {
				trace, failure := v.play(t, timing)
				if failure != nil {
					t.Error(failure)
				}
				actions := actionsAfterMove(strings.Replace(trace, "STEP ban", "STEP move", 1))
				if _, later, _ := strings.Cut(actions, "node2 migrate_from"); strings.Contains(later, "node2 stop") {
					t.Errorf("the migration to node2 failed: %s", actions)
				}
			})
		}
	}
}
