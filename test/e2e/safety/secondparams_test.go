// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// In maintenance, an administrator gives a resource an item of another one, reverts the change and refreshes the
// resource. Nothing is restarted by hand. A later stop must leave the other resource's item alone, even if the node's
// stack was restarted while the change was in the configuration.
func TestRevertedParameterIsNotStoppedAfterRefresh(t *testing.T) {
	withControl(t, func(t *testing.T, restartsStack bool) {
		c := newCluster(t, 3, "token: 3000")
		c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+"primitive shares ocf:test:list params items=a\nlocation home shares 100: node3\n"+
			"primitive other ocf:test:list params items=b\nlocation beside other 100: node3")
		c.awaitCreation("a-node3")
		c.awaitCreation("b-node3")
		c.awaitIdle(1)
		c.run(1, "crm -w maintenance on")
		c.run(1, "crm_resource -r shares -p items -v a,b")
		if restartsStack {
			c.stop(3)
			c.start(3)
			c.awaitOnline(1, 2, 3)
		}
		c.awaitIdle(1)
		c.run(1, "crm_resource -r shares -p items -v a")
		c.run(1, "crm -w resource refresh shares")
		c.run(1, "crm -w maintenance off")
		c.run(1, "crm -w resource stop shares")
		c.awaitIdle(1)
		if !c.hasFile("b-node3") {
			t.Errorf("the stop of shares has stopped the item b:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
		}
	})
}

// During one maintenance, an administrator twice stops a node's stack, and restarts a service there by hand with one more
// item. Each refresh misses the stopped node. The next stop must undo the latest parameters. The control has one change.
func TestLatestParametersAreUndoneAfterTwoStackRestarts(t *testing.T) {
	withControl(t, func(t *testing.T, changesTwice bool) {
		c := newCluster(t, 3, "token: 3000")
		c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+"primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation home shares 100: node3")
		c.awaitCreation("a-node3")
		c.awaitIdle(1)
		c.run(1, "crm -w maintenance on")
		items := "a"
		add := func(item string) {
			items += "," + item
			c.stop(3)
			c.run(1, "crm_resource -r shares -p items -v "+items)
			c.write(item+"-node3", 0o644, "") // This is the restart by hand.
			c.run(1, "crm resource refresh shares")
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.awaitIdle(1)
		}
		if changesTwice {
			add("b")
		}
		add("c")
		c.loadConfig(1, "location home shares 100: node1")
		c.run(1, "crm -w maintenance off")
		c.awaitCreation("c-node1")
		c.awaitIdle(1)
		if c.hasFile("c-node3") {
			t.Errorf("the item c is active on node1 and node3:\n%s", c.read("list.log"))
		}
	})
}
