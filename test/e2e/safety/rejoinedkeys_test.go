// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
)

// A node that has moved in the nodelist is lost, and the administrator confirms its fencing as the status advises.
// Its former key stays on the disk, so the record of that key is still needed after the node has returned.
func TestMovedNodeRunsAloneAfterConfirmedFencing(t *testing.T) {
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
