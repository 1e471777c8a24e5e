// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a service does not start twice after a failed migration to a remote node that has
// resource-discovery-enabled=false. The service arrives on node4, but migrate_to reports a failure. Meanwhile, an
// administrator has moved the service back. The control case leaves the attribute unset.
func TestFailedMigrationToUnprobedRemoteNodeDoesNotDuplicateService(t *testing.T) {
	withControl(t, func(t *testing.T, disablesDiscovery bool) {
		c := newHookedCluster(t, "primitive idle ocf:test:hooked meta target-role=Stopped")
		key := string(lab.NewKey())
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		}
		c.awaitIdle(1)
		c.run(1, "crm configure delete idle")
		c.startRemotedOnNode4()
		c.loadConfig(1, remoteNode4)
		c.awaitOutput(1, "cibadmin -Q -o nodes", "node4")
		if disablesDiscovery {
			c.run(1, "crm_attribute -N node4 -n resource-discovery-enabled -v false")
		}
		c.loadConfig(1, hookedService+"op migrate_to timeout=90s meta allow-migrate=true\nlocation home svc 100: node1")
		c.awaitService(1)
		c.awaitIdle(1)
		c.write("hook-migrate_to-node1", 0o644, awaitResume+"; mv active-node1 active-node4; exit 1")
		c.loadConfig(1, "location far svc 200: node4")
		c.awaitCreation("ran-migrate_to-node1")
		c.loadConfig(1, "location back svc 300: node1")
		c.write("resume", 0o644, "")
		c.awaitText("actions.log", "stop node4")
		c.run(1, "crm_resource --wait")
		if active := c.activeNodes(); len(active) != 1 {
			t.Errorf("the service runs on %v\nactions: %q\n%s", active, c.read("actions.log"), c.run(1, "crm_mon -1f"))
		}
	})
}
