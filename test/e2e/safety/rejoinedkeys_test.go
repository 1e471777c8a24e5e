// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
)

// This test checks that the cluster still revokes a node's former SCSI reservation key after a manual confirmation
// of its fencing. The key of node3 depends on its position in the nodelist, which changes when node2 is removed.
// Node3 is then lost, and an administrator confirms the fencing as the status advises. The former key stays on the
// disk, so the cluster still needs its record of that key when node3 returns and fails again.
func TestFormerReservationKeyIsRevokedAfterManualConfirmation(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := positionalCluster(t, 2)
		c.removeSecondNode()
		if faulty {
			c.powerOff(3)
			c.awaitOutput(1, "crm_mon -1", "stonith_admin --confirm node3")
			c.run(1, "stonith_admin --confirm node3")
			c.awaitService(1)
			c.start(3)
		}
		c.awaitService(3)
		c.awaitIdle(1)
		c.logKeys(1)
		t.Log(c.run(1, "crm_mon -1"))
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.checkTakeoverFollowsRevocation()
	})
}
