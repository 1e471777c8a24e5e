// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a resource is stopped with the parameters that it was started with. An administrator
// changes the parameter items from "a,b" to "a", and refreshes the resource before the resulting restart. The
// executor then crashes, but its journal survives. The stop must still deactivate both items.
func TestStopUsesOldParametersAfterRefreshAndExecutorCrash(t *testing.T) {
	for _, faults := range []string{"refresh", "crash", "refresh and crash"} {
		t.Run(faults, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
			c.loadConfig(1, "primitive shares ocf:test:list params items=a,b op monitor interval=2s\n"+hookedService+
				"op stop timeout=60s\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hook-stop-node2", 0o644, awaitResume)
			c.run(1, "crm_resource -r shares -p items -v a")
			c.awaitCreation("ran-stop-node2")
			if strings.Contains(faults, "refresh") {
				c.run(1, "crm_resource --refresh -r shares")
			}
			c.pause(3 * time.Second)
			if strings.Contains(faults, "crash") {
				executorDisturbances["crash"](c)
				c.pause(3 * time.Second)
			}
			c.write("resume", 0o644, "")
			c.pause(2 * time.Second)
			c.awaitIdle(1)
			c.loadConfig(1, "location home shares 100: node1")
			c.awaitCreation("a-node1")
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a refresh during a demotion does not hide the later failure of that demotion, even if the
// executor has crashed in the meantime. The demotion has on-fail=fence, so node3 must be fenced.
func TestRefreshDuringDemotionDoesNotHideFailure(t *testing.T) {
	for _, faults := range []string{"refresh", "crash", "crash and refresh"} {
		t.Run(faults, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op monitor interval=3s role=Promoted "+
				"op demote timeout=90s start-delay=6s on-fail=fence\nclone db svc meta promotable=true")
			c.setPromotionScore(3, "100")
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			c.write("hook-demote-node3", 0o644, "rm promoted-node3; "+awaitResume+"; exit 1")
			c.setPromotionScore(1, "1000")
			c.awaitCreation("ran-demote-node3")
			if strings.Contains(faults, "crash") {
				executorDisturbances["crash"](c)
			}
			c.pause(3 * time.Second)
			if strings.Contains(faults, "refresh") {
				c.run(1, "crm_resource --refresh -r svc -N node3")
			}
			c.pause(2 * time.Second)
			c.write("resume", 0o644, "")
			c.awaitCreation("promoted-node1")
			if c.fencings() == 0 {
				t.Errorf("node1 was promoted, but node3 was not fenced:\n%s\n%s", c.read("actions.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}
