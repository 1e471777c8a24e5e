// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that the status says so if the only fence device is deleted, because nothing is recovered
// afterward. No device check has run yet. In the control case, the device stays.
func TestStatusExplainsMissingFenceDevice(t *testing.T) {
	for title, deletes := range map[string]bool{"control": false, "deleted": true} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_map="node1:1;node2:2;node3:3"`+"\n")
			if deletes {
				c.run(1, "crm_resource --delete --resource a --resource-type primitive")
			}
			c.awaitIdle(1)
			if status := c.run(1, "crm_mon -1"); strings.Contains(status, "no fence device is configured") != deletes {
				t.Errorf("the status must mention a missing device only if it was deleted:\n%s", status)
			}
		})
	}
}
