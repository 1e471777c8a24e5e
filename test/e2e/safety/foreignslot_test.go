// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that correcting the SBD slot name of one node does not release the slot of another node. Node2
// is wrongly configured with the slot name of node3, and an administrator corrects the name as lrmd's log advises.
// Node3 loses power while the daemons of node2 are stopped. The slot of node3 must still exist after those daemons
// have started, so that node3 can be fenced.
func TestCorrectingAnSBDSlotNameKeepsTheSlotOfAnotherNode(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, isCopied bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.stopPacemaker(2)
		c.setSlotName(2, map[bool]string{true: "node3", false: "other"}[isCopied])
		c.startPacemaker(2)
		c.awaitText("node2.log", "the node watches one slot and the fence devices write to another")
		c.awaitIdle(1)
		c.stopPacemaker(2)
		c.setSlotName(2, "node2")
		c.powerOff(3)
		c.startPacemaker(2)
		lab.Until(t, 45*time.Second, "the service is recovered", c.runsOn(1, 2))
	})
}
