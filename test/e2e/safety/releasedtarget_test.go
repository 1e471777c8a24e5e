// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// In the tests in this file, node2 holds the connection of node4, and the resource "a" can migrate live and prefers
// node4. The connection's stop takes a few seconds, as on a busy node, so the DC plans while that stop is pending.
const migratableOnNode4 = "load REMOTE op stop start-delay=6s timeout=20s | location c node4 100: node2" +
	" | primitive a AGENT meta allow-migrate=true | location l a 100: node4 | location l3 a 50: node3; runs a-node4;"

// This test checks that a resource does not migrate back to a remote node that is shutting down. A holder of
// release 70c3bf3 erases the shutdown request before the connection has stopped. The first DC, node1, is upgraded in
// both layouts, and the layout "nnno" is the control.
func TestNothingMigratesToRemoteNodeThatOlderHolderReleases(t *testing.T) {
	t.Parallel()
	for _, layout := range []string{"nnno", "nono", "nooo"} {
		t.Run(layout, func(t *testing.T) {
			runReleaseSteps(t, layout, migratableOnNode4+"stop 4; pause 20; runs a-node3; pause 1; never migrate_to")
		})
	}
}

// This test checks that a resource does not migrate to a remote node whose connection is enabled again after its
// daemon has died. In the control, the connection has stopped before it is enabled.
func TestNothingMigratesToRemoteNodeWhoseConnectionIsStopping(t *testing.T) {
	t.Parallel()
	for state, wait := range map[string]string{"stopping": "pause 3 &", "stopped": "pause 12"} {
		t.Run(state, func(t *testing.T) {
			runReleaseSteps(t, "nnnn", migratableOnNode4+"crm resource stop node4 &; runs a-node3 &;"+wait+";"+
				"kill 4 &; crm resource start node4; pause 20; runs a-node3; pause 1")
		})
	}
}
