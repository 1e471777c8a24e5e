// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// checkRemovalOfLink1 breaks the network of a cluster with two links, and tries to remove link 1 in a reload. No node
// may be fenced. The controls have either no fault or no reload.
func checkRemovalOfLink1(t *testing.T, breakNetwork func(*cluster)) {
	t.Parallel()
	for _, tc := range []struct {
		title           string
		breaks, reloads bool
	}{
		{"control without fault", false, true},
		{"control without reload", true, false},
		{"fault", true, true},
	} {
		t.Run(tc.title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startWithTwoLinks("")
			if tc.breaks {
				breakNetwork(c)
			}
			c.checkNoFencingOrStop(15 * time.Second)
			t.Log(c.run(3, "corosync-cfgtool -s"))
			if tc.reloads {
				c.editRingFiles(`ring1_addr: .*\n`, "", 1, 2, 3)
				t.Log(c.try(1, "corosync-cfgtool -R"))
			}
			c.checkNoFencingOrStop(25 * time.Second)
		})
	}
}

// This test checks that no node is fenced if a reload removes link 1 while link 0 delays the packets from node3 by
// 2.5 s. Link 0 loses no packets, but the cluster tolerates its delay only because it uses link 1.
func TestRemovingLastPromptLinkFencesNoNode(t *testing.T) {
	checkRemovalOfLink1(t, func(c *cluster) { c.delayNode3(2500) })
}

// This test checks that no node is fenced if a reload removes the better of two lossy links. The port of node3 on
// link 0 loses 80% of its packets, and its port on link 1 loses every fifth packet that it sends.
func TestRemovingBetterOfTwoLossyLinksFencesNoNode(t *testing.T) {
	checkRemovalOfLink1(t, func(c *cluster) {
		c.dropPackets("ip saddr 127.0.0.13 numgen random mod 100 < 80 drop; ip daddr 127.0.0.13 numgen random mod 100 < 80 drop; " +
			"ip saddr 127.0.1.13 numgen random mod 100 < 20")
	})
}
