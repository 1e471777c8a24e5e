// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a node is not fenced for returning slightly late from an outage of the whole network.
// Node1 and node2 regain quorum just before node3 can reach them. They must wait briefly for node3, but must still
// fence node3 if it does not return.
func TestNodeIsNotFencedForRejoiningSlightlyLate(t *testing.T) {
	t.Parallel()
	for title, returns := range map[string]bool{"returns": true, "stays away": false} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.splitAll()
			c.pause(4 * time.Second)
			c.inNamespace("nft", "insert rule ip test in ip saddr != 127.0.0.13 ip daddr != 127.0.0.13 accept")
			c.awaitOutput(1, "crm_node -q", "1")
			if !returns {
				c.awaitText("fencing.log", "fenced")
				return
			}
			c.pause(300 * time.Millisecond)
			c.mergeAll()
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}
