// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that nodes of two releases agree on a new membership, although the releases
// use different timeouts to detect a silent node. Node5 stops receiving packets. While the
// ring is removing node5, node4 loses power. The service on node1 must keep running.
func TestMixedReleasesAgreeOnMembershipAfterTwoFailures(t *testing.T) {
	old, current := releasePrograms(t), currentPrograms(t)
	t.Parallel()
	for title, programs := range map[string][2]string{"older node1": {old, current}, "upgraded node1": {current, old}} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 5, "token: 2000")
			c.startFrom(programs[0], 1, 3)
			c.startFrom(programs[1], 2, 4, 5)
			c.awaitOnline(1, 2, 3, 4, 5)
			c.loadConfig(1, noFencing+service+"\nlocation home svc inf: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.dropPackets("ip daddr 127.0.0.15 ip saddr != 127.0.0.15")
			c.pause(3 * time.Second)
			c.powerOff(4)
			c.awaitOnline(1, 2, 3)
			c.pause(5 * time.Second)
			if log := c.read("actions.log"); strings.Contains(log, "stop node1") {
				t.Errorf("the service was stopped:\n%s", log)
			}
		})
	}
}
