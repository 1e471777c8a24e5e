// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that no node is fenced if an administrator tries to swap the addresses of
// two links while the network of one link is down. The cluster must reject that reload of
// corosync.conf. In the control case, both networks work.
func TestSwappingLinkAddressesCausesNoFencing(t *testing.T) {
	for title, failure := range map[string]string{"control": "", "failed port": failedPortOfNode3, "failed switch": "ip daddr 127.0.0.0/24"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startWithTwoLinks(failure)
			c.editRingFiles(`ring0_addr: (.*)\nring1_addr: (.*)`, "ring0_addr: $2\nring1_addr: $1", 1, 2, 3)
			if failure == "" {
				c.run(1, "corosync-cfgtool -R")
			} else {
				c.requireLastLinkKept()
			}
			c.checkNoFencingOrStop(14 * time.Second)
		})
	}
}
