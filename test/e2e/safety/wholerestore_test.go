// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a successful restore of a CIB backup stays in effect, even if the restore ran on a node
// with an outdated CIB. An administrator changes a property while node3 is stopped, and then stops node1 and
// node2. Node3 starts, and node2 starts only its messaging daemon. The administrator tries twice to restore an
// earlier backup on node3. If the second attempt succeeds, the restored configuration must still be in effect
// after node1 and node2 have fully started.
func TestRestoredCIBIsKeptWhenPeersStart(t *testing.T) {
	withControl(t, func(t *testing.T, whole bool) {
		c := startedCluster(t, fenceDevice+"property batch-limit=5")
		c.awaitIdle(1)
		c.write("backup.xml", 0o644, c.run(1, "cibadmin --query"))
		c.loadConfig(1, "property batch-limit=7")
		c.awaitIdle(1)
		c.stop(3)
		c.loadConfig(1, "property batch-limit=9")
		c.stop(2, 1)
		c.start(3)
		c.startDaemons(2, "messagingd")
		c.awaitOutput(3, "crm_mon -1", "Recovery Blocked")

		restore := "cibadmin --replace --force --xml-file " + c.path("backup.xml")
		if !whole {
			restore += " --scope configuration"
		}
		_, err := c.try(3, restore)
		t.Logf("the error of the first attempt is: %v", err)
		_, err = c.try(3, restore)
		t.Logf("the error of the second attempt is: %v", err)

		c.startDaemons(2, "cibd,lrmd,pengined,transitiond,crmd")
		c.start(1)
		c.awaitOnline(3, 1, 2)
		if out := c.run(3, "crm_attribute --name batch-limit --query"); err == nil && !strings.Contains(out, "value=5") {
			t.Errorf("the restore of batch-limit=5 was acknowledged, but the cluster has %s", out)
		}
	})
}
