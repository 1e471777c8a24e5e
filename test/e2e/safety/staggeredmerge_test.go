// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// After an outage of the whole network, two nodes regain quorum just before the third can reach them. They must wait
// for it briefly, but must still fence it if it stays away.
func TestLastNodeToReturnFromOutageIsNotFenced(t *testing.T) {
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
