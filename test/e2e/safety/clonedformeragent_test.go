// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that each instance of a clone is stopped with the agent that started it. An administrator
// changes the agent of a clone with two instances. The old agent manages two dummy items, a and b, and the new
// agent manages only item a. The resulting restart is blocked, because a dependent resource fails to stop. After a
// cleanup has unblocked the restart, the instances must stop with the old agent. Otherwise, item b would stay
// active.
func TestCloneStopsWithOldAgentAfterBlockedRestart(t *testing.T) {
	withControl(t, func(t *testing.T, isBlocked bool) {
		c := newHookedCluster(t, "")
		for agent, items := range map[string]string{"wide": "a,b", "narrow": "a"} {
			c.write("ocf/test/"+agent, 0o755, strings.NewReplacer("@DIR@", c.dir, "$OCF_RESKEY_items", items).Replace(listAgent))
		}
		c.loadConfig(1, sharesWithAgent("wide")+"clone all shares meta clone-max=2\n"+hookedService+
			"op stop timeout=60s on-fail=block\nlocation away all -100: node1\nlocation apart svc 100: node2\norder first Mandatory: all svc")
		c.awaitService(2)
		c.awaitIdle(1)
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
		c.awaitIdle(1)
		c.loadConfig(1, "location away all -inf: node3")
		c.awaitCreation("a-node1")
		c.loadConfig(1, sharesWithAgent("wide"))
		c.awaitCreation("b-node1")
		c.awaitIdle(1)
		lab.For(t, time.Second, "at most two nodes have the item b", func() error {
			if active := c.matching("b-node*"); len(active) > 2 {
				t.Fatalf("the item b is active on %d nodes:\n%s\n%s", len(active), c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
			return nil
		})
	})
}
