// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// newWideAgentCluster returns a cluster with two resource agents. The agent "wide" manages two dummy items, a and
// b, and the agent "narrow" manages only item a. The resource "shares" runs on node3 and uses "wide". The resource
// "svc" runs on node2 and is ordered after "shares".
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

// checkItemBMovesToNode1 moves the resource "shares" to node1 and changes its agent back to "wide". It fails the
// test if item b is then still active on node3.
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

// This test checks that a resource is stopped with the agent that started it. The agent "wide" manages two dummy
// items, a and b, and the agent "narrow" manages only item a. An administrator changes the resource's agent from
// "wide" to "narrow". The resulting restart is blocked, because a dependent resource fails to stop. After a
// cleanup has unblocked the restart, the resource must stop with "wide". Otherwise, item b would stay active.
func TestResourceStopsWithOldAgentAfterBlockedRestart(t *testing.T) {
	withControl(t, func(t *testing.T, isBlocked bool) {
		c := newWideAgentCluster(t, "on-fail=block")
		if isBlocked {
			c.write("hook-stop-node2", 0o644, "exit 1")
		}
		c.loadConfig(1, sharesWithAgent("narrow"))
		if isBlocked {
			c.awaitOutput(1, "crm_mon -1", "blocked")
			// Ignore a timeout, because the blocked actions might never complete.
			_, _ = c.try(1, "crm_resource --wait -T 5s")
			c.run(1, "crm_resource --cleanup -r svc")
		}
		c.checkItemBMovesToNode1()
	})
}

// This test checks that a resource is stopped with the agent that started it, even after a cleanup. The resource
// fails once and is recovered. An administrator later changes its agent, and cleans up the old failure before the
// resulting restart.
func TestResourceStopsWithOldAgentAfterCleanup(t *testing.T) {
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
