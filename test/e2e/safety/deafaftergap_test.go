// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// This test checks that a faulty network port on node1 does not cause a watchdog reset of
// node2 or node3. The port first fails in both directions, for less than the token timeout.
// Afterward, node1 can send packets but cannot receive any. In the control case, node1 can
// send the whole time. The result depends on whether node1 has the token when the port fails,
// so each case runs several times.
func TestPeersAreNotResetWhenOneNodeCannotReceivePackets(t *testing.T) {
	const (
		chain    = "chain in { type filter hook input priority 0; "
		inbound  = "table ip test { " + chain + "ip daddr 127.0.0.11 ip saddr != 127.0.0.11 drop; }; }"
		outbound = "table ip gap { " + chain + "ip saddr 127.0.0.11 ip daddr != 127.0.0.11 drop; }; }"
	)
	bin := fakeWatchdogPrograms(t)
	for gap, rounds := range map[time.Duration]int{0: 2, 8 * time.Second: 6} {
		for round := range rounds {
			t.Run(fmt.Sprintf("gap=%v/round=%d", gap, round), func(t *testing.T) {
				c := fakeWatchdogCluster(t, bin, "token: 10000")
				// Before the fault, let the nodes receive each other's packets without interruption for a while.
				c.pause(11*time.Second + time.Duration(round)*130*time.Millisecond)
				began := time.Now()
				if gap == 0 {
					c.inNamespace("nft", inbound)
				} else {
					c.inNamespace("nft", inbound+"; "+outbound)
					c.pause(gap)
					c.inNamespace("nft", "delete table ip gap")
				}
				for ; time.Since(began) < 46*time.Second && !t.Failed(); c.pause(100 * time.Millisecond) {
					for n := 2; n <= 3; n++ {
						if strings.Contains(c.read(name(n)+".log"), resetMessage) {
							t.Errorf("the healthy %s was reset after %v", name(n), time.Since(began).Round(time.Second))
						}
					}
				}
				t.Logf("node2 withheld its feed %d times", strings.Count(c.read("node2.log"), "the watchdog is not fed"))
			})
		}
	}
}
