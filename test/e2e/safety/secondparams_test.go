// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a stop does not use a parameter value that was reverted before it took effect. The
// resource "shares" manages item a, and the resource "other" manages item b. In maintenance mode, an administrator
// adds item b to "shares", reverts that change and refreshes "shares". Nothing is restarted by hand. A later stop
// of "shares" must leave item b active, even if the node's stack was restarted between the change and the revert.
func TestStopDoesNotUseRevertedParameterAfterRefresh(t *testing.T) {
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

// This test checks that a stop uses the latest parameters with which a service was restarted by hand. In maintenance
// mode, an administrator stops the stack of node3 and adds an item to the resource's parameter. The administrator then
// restarts the service by hand, refreshes the resource, and starts the stack again. The refresh does not reach node3,
// because its stack is stopped. The administrator does all of this twice, or once in the control case. When the
// resource later moves, its stop must deactivate the item that was added last.
func TestStopUsesLatestParametersAfterTwoStackRestarts(t *testing.T) {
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
			c.write(item+"-node3", 0o644, "") // Activate the item, as a manual restart with the new parameters would.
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
