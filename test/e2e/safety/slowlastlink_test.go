// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// checkRemovalOfLink1 starts a cluster with two links, and calls breakNetwork to inject a
// network fault. It then tries to remove link 1 with a reload of corosync.conf, and checks
// that no node is fenced. One control case omits the fault, and another omits the reload.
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

// This test checks that no node is fenced if an administrator tries to remove link 1 while
// link 0 is slow. Link 0 loses no packets, but delays the packets from node3 by 2.5 s. The
// cluster tolerates that delay only as long as it also has link 1.
func TestRemovingTheOnlyFastLinkCausesNoFencing(t *testing.T) {
	checkRemovalOfLink1(t, func(c *cluster) { c.delayNode3(2500) })
}

// This test checks that no node is fenced if a reload removes the better of two lossy links. The port of node3 on link
// 0 loses 80% of its packets, and the port of node3 on link 1 loses every fifth outgoing packet.
func TestRemovingTheLessLossyLinkCausesNoFencing(t *testing.T) {
	checkRemovalOfLink1(t, func(c *cluster) {
		c.dropPackets("ip saddr 127.0.0.13 numgen random mod 100 < 80 drop; ip daddr 127.0.0.13 numgen random mod 100 < 80 drop; " +
			"ip saddr 127.0.1.13 numgen random mod 100 < 20")
	})
}
