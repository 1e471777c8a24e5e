// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// The group reports the new ring before the quorum view does. Echoes in that ring do not prove that the peer hears this
// node, and with two_node the peer may be sending it a poison pill.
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
