// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// migratableOnNode4 is the setup for the tests in this file. Node2 runs the connection to the
// remote node node4. The resource "a" supports live migration and prefers node4. Stopping the
// connection takes a few seconds, as it would on a busy node, so the scheduler runs again
// while that stop is pending.
const migratableOnNode4 = "load REMOTE op stop start-delay=6s timeout=20s | location c node4 100: node2" +
	" | primitive a AGENT meta allow-migrate=true | location l a 100: node4 | location l3 a 50: node3; runs a-node4;"

// This test checks that a resource does not migrate to a remote node whose daemon has died. An
// administrator disables the node's connection resource. While the connection is still
// stopping, the remote daemon dies and the administrator enables the connection again. In the
// control case, the connection has stopped by then.
func TestNothingMigratesToRemoteNodeWhoseConnectionIsStopping(t *testing.T) {
	t.Parallel()
	for state, wait := range map[string]string{"stopping": "pause 3 &", "stopped": "pause 12"} {
		t.Run(state, func(t *testing.T) {
			runReleaseSteps(t, "nnnn", migratableOnNode4+"crm resource stop node4 &; runs a-node3 &;"+wait+";"+
				"kill 4 &; crm resource start node4; pause 20; runs a-node3; pause 1")
		})
	}
}
