// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that the watchdog resets an isolated node that might be running a migrated VM. A VM migrates to
// node3, but node3 does not learn of the migration. Node3 is then cut off from the other nodes. The watchdog must
// reset node3, even if node3's controller restarts and an administrator then stops the cluster stack on node3.
func TestIsolatedTargetOfMigrationIsResetByWatchdog(t *testing.T) {
	restarted := variant{text: `cluster fencing=watchdog
resource name=vm kind=vm prefer=node2 migrate_to=200ms
kill node=node3 daemon=cibd for=3s
move resource=vm to=node3 via=node1 after=10ms
hang node=node2 daemon=lrmd on=migrate_to after=100ms for=1s
partition node=node3 after=300ms for=3m
kill node=node3 daemon=crmd after=3s
shutdown node=node3 after=1s for=3m`}
	keepsGuarantees(t, restarted.without("kill node=node3 daemon=crmd after=3s\n"), restarted, nil)
}
