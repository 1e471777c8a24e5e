// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the managed member of a group is recovered even if the group's last member is unmanaged.
// The node that runs the group loses power. The unmanaged member blocks the recovery only until that node has been
// fenced.
func TestManagedGroupMemberIsRecoveredAfterFencing(t *testing.T) {
	eachCase(t, map[string]bool{"control": false, "unmanaged member": true}, func(c *cluster, isUnmanaged bool) {
		c.write("ocf/test/database", 0o755, strings.ReplaceAll(markedDatabaseAgent, "@DIR@", c.path("app")))
		c.write("app/actions.log", 0o644, "")
		c.loadConfig(1, "primitive app ocf:test:database\ngroup g svc app\nlocation next g 50: node1")
		c.awaitOutput(1, "crm_resource --locate -r app", "node3")
		if isUnmanaged {
			c.run(1, "crm resource unmanage app")
		}
		c.awaitIdle(1)
		c.powerOff(3)
		lab.Until(c.t, limit, "the service is recovered", c.runsOn(1))
	})
}
