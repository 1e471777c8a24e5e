// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that no node is fenced after an outage of the whole network. The outage ends for all nodes at the
// same moment. The result depends on the order in which the rings merge, so the test repeats the outage. The three-node
// cluster is the control.
func TestSimultaneousReconnectionCausesNoFencing(t *testing.T) {
	for _, tc := range []struct {
		nodes []int
		token time.Duration
	}{
		{[]int{1, 2, 3}, time.Second},
		{[]int{1, 2, 3, 4, 5}, 3 * time.Second},
	} {
		t.Run(fmt.Sprintf("nodes=%d/token=%v", len(tc.nodes), tc.token), func(t *testing.T) {
			c := newCluster(t, len(tc.nodes), fmt.Sprint("token: ", tc.token.Milliseconds()), "token_coefficient: 0")
			c.start(tc.nodes...)
			c.awaitOnline(tc.nodes...)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			if c.fencings() > 0 {
				t.Fatal("a node was fenced before the first outage")
			}
			for round := range 14 {
				c.dropPackets("ip protocol udp")
				c.pause(tc.token*3/2 + time.Duration(round)*37*time.Millisecond)
				c.heal()
				c.pause(5 * time.Second)
				c.awaitOnline(tc.nodes...)
				if c.fencings() > 0 {
					t.Fatalf("a healthy node was fenced after outage %d", round+1)
				}
			}
		})
	}
}
