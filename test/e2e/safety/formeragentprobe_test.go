// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// newWideAgentCluster returns a cluster in which the agent "wide" runs the items a and b on node3. The service on node2 is
// ordered after them. The agent "narrow" runs only the item a.
func newWideAgentCluster(t *testing.T, stopPolicy string) *cluster {
	c := newHookedCluster(t, "")
	for agent, items := range map[string]string{"wide": "a,b", "narrow": "a"} {
		c.write("ocf/test/"+agent, 0o755, strings.NewReplacer("@DIR@", c.dir, "$OCF_RESKEY_items", items).Replace(listAgent))
	}
	c.loadConfig(1, sharesWithAgent("wide")+hookedService+"op stop timeout=60s "+stopPolicy+
		"\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
	c.awaitService(2)
	c.awaitIdle(1)
	return c
}

func sharesWithAgent(agent string) string {
	return "primitive shares ocf:test:" + agent + " op monitor interval=2s\n"
}

// checkItemBMovesToNode1 moves the items to node1, returns to the agent "wide", and fails if the item b is then active twice.
func (c *cluster) checkItemBMovesToNode1() {
	c.awaitIdle(1)
	c.loadConfig(1, "location home shares 100: node1")
	c.awaitCreation("a-node1")
	c.loadConfig(1, sharesWithAgent("wide"))
	c.awaitCreation("b-node1")
	c.awaitIdle(1)
	if c.hasFile("b-node3") {
		c.t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
	}
}

// The agent of a resource changes while its restart is blocked by a dependent that has failed to stop. Once the block has
// ended, the stop must still undo everything that the start has done.
func TestAgentChangeWaitsForBlockedDependent(t *testing.T) {
	withControl(t, func(t *testing.T, isBlocked bool) {
		c := newWideAgentCluster(t, "on-fail=block")
		if isBlocked {
			c.write("hook-stop-node2", 0o644, "exit 1")
		}
		c.loadConfig(1, sharesWithAgent("narrow"))
		if isBlocked {
			c.awaitOutput(1, "crm_mon -1", "blocked")
			_, _ = c.try(1, "crm_resource --wait -T 5s") // The blocked actions may never complete.
			c.run(1, "crm_resource --cleanup -r svc")
		}
		c.checkItemBMovesToNode1()
	})
}

// A resource has failed once and has been recovered. Later its agent changes, and the old failure is cleaned up before the
// restart that the change causes.
func TestCleanupOfRecoveredFailureKeepsAgentOfStart(t *testing.T) {
	withControl(t, func(t *testing.T, cleansUp bool) {
		c := newWideAgentCluster(t, "")
		c.run(1, "crm_resource --fail -r shares -N node3")
		c.awaitText("list.log", "stop node3")
		c.awaitIdle(1)
		c.write("hook-stop-node2", 0o644, awaitResume)
		c.loadConfig(1, sharesWithAgent("narrow"))
		c.awaitCreation("ran-stop-node2")
		if cleansUp {
			c.run(1, "crm_resource --cleanup -r shares")
		}
		c.write("resume", 0o644, "")
		c.checkItemBMovesToNode1()
	})
}
