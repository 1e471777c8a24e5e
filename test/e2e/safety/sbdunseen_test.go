// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a node is not considered fenced by SBD if the node has booted without its stack. All nodes
// lose power in maintenance mode. Node2 and node3 start again. On node1, the administrator starts the service by
// hand but does not start the stack, so nothing there reads a poison pill. The service must not run on two nodes
// after maintenance ends. In the control case, the stack of node1 runs but cannot reach the other nodes.
func TestSBDCannotFenceNodeWithoutClusterStack(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, withoutStack bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.run(2, "crm -w maintenance on")
		c.powerOff(1, 2, 3)
		c.cutOffFromPeers(1)
		if !withoutStack {
			c.boot(1)
		}
		c.boot(2)
		c.boot(3)
		c.awaitOnline(2, 3)
		c.awaitIdle(2)
		c.write("active-node1", 0o644, "")
		c.run(2, "crm maintenance off")
		c.checkOneInstanceWithWatchdogs(3, 25*time.Second)
	})
}
