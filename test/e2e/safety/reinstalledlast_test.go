// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
)

// This test checks that the CIB of a reinstalled node does not replace the CIB of the running cluster. Node3 is
// reinstalled, and starts before it can reach the other nodes. An administrator restores a backup on node3 and
// puts node3 in standby. Node3 has not had quorum since the reinstallation, so its CIB must not win the merge.
func TestReinstalledNodeDoesNotOverwriteTheClusterCIB(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct {
		others, before, after string
		writesMeanwhile       bool
	}{
		"upgrade":                {present, old, present, false},
		"upgrade with a write":   {present, old, present, true},
		"only this build":        {present, present, present, false},
		"only the older release": {old, old, old, false},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startInOrder(tc.others, tc.others, tc.before)
			c.loadConfig(1, fenceDevice)
			c.awaitIdle(1)
			c.write("backup.xml", 0o644, c.run(1, "cibadmin -Q"))
			c.loadConfig(1, service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.stop(3)
			c.awaitOnline(1, 2)
			if tc.writesMeanwhile {
				c.run(1, "crm_attribute -n batch-limit -v 5")
			}

			c.check(os.RemoveAll(c.path("node3/var/lib/pacemaker")))
			c.check(os.RemoveAll(c.path("node3/run")))
			c.isolateNode3()
			c.startFrom(tc.after, 3)
			c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
			c.run(3, "cibadmin --replace --xml-file "+c.path("backup.xml"))
			c.run(3, "crm_attribute -N node3 -n standby -v on")
			c.run(3, "crm_attribute -N node3 -n rack -v 2")

			c.heal()
			c.awaitOutput(3, "crm_mon -1", "partition with quorum")
			// Make a write on node3. Its success shows that the CIBs have been merged.
			c.run(3, "crm_attribute -n migration-limit -v 7")
			c.awaitIdle(1)
			if !strings.Contains(c.run(1, "cibadmin -Q -o resources"), `id="svc"`) {
				t.Errorf("the acknowledged write is lost, and the service runs on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1"))
			}
		})
	}
}
