// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test ends maintenance mode while a node's CIB daemon is down. The node must then stop its group in order.
// Fencing is disabled. Before the maintenance, the administrator refreshes the group's first member. The control case
// omits that refresh.
func TestNodeWithoutCIBKeepsStopOrderAfterMaintenance(t *testing.T) {
	withControl(t, func(t *testing.T, refreshes bool) {
		c := newCluster(t, 3)
		c.installNamedAgent()
		c.start(1, 2)
		c.awaitOnline(1, 2)
		c.startWithSeparateDaemon(3, "cibd")
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, noFencing+"primitive disk ocf:test:named\nprimitive db ocf:test:named\n"+
			"group all disk db\nlocation home all 100: node3")
		c.awaitCreation("db-node3")
		c.awaitIdle(1)
		if refreshes {
			c.run(1, "crm_resource --refresh --force -r disk")
			c.awaitIdle(1)
		}
		c.run(1, "crm_attribute --name maintenance-mode --update true")
		c.awaitIdle(1)
		c.signal(3, "cibd", syscall.SIGTERM)
		c.pause(3 * time.Second)
		c.run(1, "crm_attribute --name maintenance-mode --update false")
		lab.Until(t, limit, "the disk stops", c.fileContains("steps.log", "stopped disk-node3"))
		steps := c.read("steps.log")
		if before, _, _ := strings.Cut(steps, "stopping disk-node3"); !strings.Contains(before, "stopped db-node3") {
			t.Errorf("the disk was stopped under the database:\n%s", steps)
		}
	})
}
