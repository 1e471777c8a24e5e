// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
)

// This test checks that the cluster remembers a node's former SCSI reservation key, even after a manual confirmation of
// the node's fencing.
//
// The key of node3 depends on the position of node3 in the nodelist, and that position changes when node2 is
// removed. Node3 then loses power, and an administrator confirms the fencing, as the cluster status advises. The
// confirmation leaves the former key on the disk. When node3 returns and fails again, the cluster must revoke that
// key.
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
