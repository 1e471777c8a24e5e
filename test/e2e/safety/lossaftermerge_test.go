// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that failover is not delayed by a recent outage of the whole network. Soon
// after all nodes have rejoined, node3 loses power. Its service must be recovered within about
// the sum of the token and consensus timeouts. The control case has no outage.
func TestFailoverIsNotDelayedByRecentNetworkOutage(t *testing.T) {
	const token, consensus = 5 * time.Second, 6 * time.Second
	for _, outage := range []bool{false, true} {
		t.Run(fmt.Sprint("outage=", outage), func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000", "token_coefficient: 0")
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node3\nlocation next svc 50: node1")
			c.awaitService(3)
			c.awaitIdle(1)
			if outage {
				c.dropPackets("ip protocol udp")
				c.pause(2 * token)
				c.heal()
				c.awaitOnline(1, 2, 3)
				c.awaitService(3)
			}
			c.powerOff(3)
			began := time.Now()
			c.awaitService(1)
			t.Logf("the recovery took %v", time.Since(began))
			if time.Since(began) > token+consensus+2*time.Second {
				t.Error("the recovery was late")
			}
		})
	}
}
