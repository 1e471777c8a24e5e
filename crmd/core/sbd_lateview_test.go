// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// After a two_node cluster splits, each node must require its SBD disks, because its peer may be sending a poison
// pill. That must hold even while the node's quorum view still lists the peer. The node keeps receiving its own
// messages in the new ring, but that does not prove that the peer receives them.
func TestSBDDisksAreRequiredWhileQuorumViewLags(t *testing.T) {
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
