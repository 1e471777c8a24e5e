// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// A migrate_to fails and leaves the machine on its source. With multiple-active=stop_unexpected, the cluster must not
// assume that the machine runs on the target: it has to start it before the application that is ordered after it. The
// control has the default policy.
func TestFailedMigrationIsRestartedWithStopUnexpected(t *testing.T) {
	const text = `cluster nodes=3
resource name=vm kind=vm prefer=node2 migrate_to=5s pull=yes
resource name=app after=vm prefer=node2
fail-action resource=vm action=migrate_to how=error
move resource=vm to=node1`
	keepsGuarantees(t, variant{text: text},
		variant{text: text, meta: [][3]string{{"vm-meta", "multiple-active", "stop_unexpected"}}}, nil)
}
