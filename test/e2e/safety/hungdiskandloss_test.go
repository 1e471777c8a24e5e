// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a healthy primary keeps running if it records the loss of a node while another node's CIB disk
// hangs. Two of the four nodes can still store the record, which is enough for an agent's write. In the control case,
// the disk works.
func TestHungDiskAndLostNodeDoNotDemoteThePrimary(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 4, "token: 3000")
		freeze := c.freezableCIBDisk(2)
		c.start(1, 2, 3, 4)
		c.startDatabaseWithPrimary(1, 2, 3, 4)
		c.pause(3 * time.Second) // Let the nodes finish rewriting cib.xml.
		if faulty {
			freeze()
		}
		c.dropPackets("ip daddr 127.0.0.13")
		c.powerOff(3)
		c.disconnectReplica(4)
	})
}
