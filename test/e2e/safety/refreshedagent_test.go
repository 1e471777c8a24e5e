// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a resource is stopped with the agent that started it. The old agent manages items a and b,
// and the new agent manages only item a. The resource is probed after the change of its agent, but before the
// resulting restart. The stop must still deactivate both items.
func TestResourceStopsWithOldAgentAfterProbe(t *testing.T) {
	for _, disturbance := range []string{"control", "refresh", "restart"} {
		t.Run(disturbance, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for agent, items := range map[string]string{"wide": "a,b", "narrow": "a"} {
				c.write("ocf/test/"+agent, 0o755, strings.NewReplacer("@DIR@", c.dir, "$OCF_RESKEY_items", items).Replace(listAgent))
			}
			useAgent := func(agent string) { c.loadConfig(1, "primitive shares ocf:test:"+agent+" op monitor interval=2s") }
			c.loadConfig(1, "primitive shares ocf:test:wide op monitor interval=2s\n"+hookedService+
				"op stop timeout=60s\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hook-stop-node2", 0o644, awaitResume)
			useAgent("narrow")
			c.awaitCreation("ran-stop-node2")
			switch disturbance {
			case "refresh":
				c.run(1, "crm_resource --refresh -r shares")
			case "restart":
				executorDisturbances["restart"](c)
				c.awaitText("node3.log", "the executor restarted")
			}
			c.write("resume", 0o644, "")
			c.awaitIdle(1)
			c.loadConfig(1, "location home shares 100: node1")
			c.awaitCreation("a-node1")
			useAgent("wide")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}
