// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that the status warns about the missing fence device after the only device
// has been deleted. The warning matters because the cluster cannot recover from the loss of a
// node without a device. It must appear even though the cluster has not run any device check
// yet. In the control case, the device is not deleted.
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
