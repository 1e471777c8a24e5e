// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that, after a split of a two_node cluster, neither node is allowed to run
// without its SBD disks. Each node needs the disks because its peer might be sending it a
// poison pill. This applies even to node2, whose quorum view is delayed and still lists node1.
// Node2 keeps receiving its own messages in its new ring, but must not conclude from this that
// it is still in contact with node1.
func TestBothNodesNeedSBDDisksAfterASplitEvenIfOneNoticesItLate(t *testing.T) {
	parallel(t)
	c := newCluster(t, 53, 2, strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1))
	c.twoNode, c.deadDevice = true, "fence"
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, true)
	c.nodes[1].last["quorum"] = c.now + time.Minute
	c.split(map[int]int{1: 1})
	c.runFor(6 * time.Second)
	c.wantSafeFromFencing(false, false)
}
