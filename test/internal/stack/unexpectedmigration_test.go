// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that multiple-active=stop_unexpected does not prevent the restart of a VM after a failed
// migration. The migrate_to action fails and leaves the VM on the source node. The cluster must not assume that
// the VM runs on the target node. The cluster has to start the VM before it starts app, which is ordered after the
// VM. The control case uses the default value of multiple-active.
func TestStopUnexpectedPolicyAllowsRestartAfterFailedMigration(t *testing.T) {
	const text = `cluster nodes=3
resource name=vm kind=vm prefer=node2 migrate_to=5s pull=yes
resource name=app after=vm prefer=node2
fail-action resource=vm action=migrate_to how=error
move resource=vm to=node1`
	keepsGuarantees(t, variant{text: text},
		variant{text: text, meta: [][3]string{{"vm-meta", "multiple-active", "stop_unexpected"}}}, nil)
}
