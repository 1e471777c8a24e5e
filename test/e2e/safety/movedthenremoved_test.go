// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that two quick reloads of corosync.conf cannot leave the cluster without a
// working link. The first reload moves link 0 to a network that drops every packet.
// Immediately afterward, a second reload tries to remove link 1. No node may be fenced. In the
// control case, the new network works.
func TestTwoQuickLinkChangesCauseNoFencing(t *testing.T) {
	withControl(t, func(t *testing.T, isDead bool) {
		c := newCluster(t, 3, "token: 3000")
		c.startWithTwoLinks(map[bool]string{true: "ip daddr 127.0.2.0/24"}[isDead])
		c.checkNoFencingOrStop(12 * time.Second)
		c.editRingFiles(`ring0_addr: 127.0.0.(\d+)`, "ring0_addr: 127.0.2.$1", 1, 2, 3)
		c.run(1, "corosync-cfgtool -R")
		c.editRingFiles(`ring1_addr: .*\n`, "", 1, 2, 3)
		t.Log(c.try(1, "corosync-cfgtool -R"))
		c.checkNoFencingOrStop(20 * time.Second)
	})
}
