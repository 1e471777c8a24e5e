// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that no node is fenced if an administrator tries to remove the only
// reliable link with a reload of corosync.conf. On link 0, node3 loses most of its packets.
// The cluster tolerates that loss only because it also has link 1, so a reload that removes
// link 1 should be rejected. One control case has no packet loss, and the other has no reload.
func TestRemovingTheOnlyReliableLinkCausesNoFencing(t *testing.T) {
	const lossyPort = "ip saddr 127.0.0.13 numgen random mod 100 < 80 drop; ip daddr 127.0.0.13 numgen random mod 100 < 80"
	for _, tc := range []struct {
		title, failure string
		reloads        bool
	}{
		{"control without loss", "", true},
		{"control without reload", lossyPort, false},
		{"fault", lossyPort, true},
	} {
		t.Run(tc.title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startWithTwoLinks(tc.failure)
			c.checkNoFencingOrStop(8 * time.Second)
			t.Log(c.run(3, "corosync-cfgtool -s"))
			if tc.reloads {
				c.editRingFiles(`ring1_addr: .*\n`, "", 1, 2, 3)
				t.Log(c.try(1, "corosync-cfgtool -R"))
			}
			c.checkNoFencingOrStop(25 * time.Second)
		})
	}
}
