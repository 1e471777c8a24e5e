// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

func TestForcedDeletionKeepsEarlierGroupMemberRunning(t *testing.T) {
	for title, clone := range map[string]string{"group": "", "cloned group": "\nclone outer g meta target-role=Started"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 1)
			c.start(1)
			c.awaitOnline(1)
			c.loadConfig(1, noFencing+service+"\nprimitive web ocf:test:service params mark=web\ngroup g svc web"+clone)
			c.awaitService(1)
			c.awaitIdle(1)
			t.Log(c.run(1, "crm configure delete --force web"))
			c.awaitIdle(1)
			if !c.hasFile("active-node1") || c.hasFile("web-node1") {
				t.Errorf("only svc should run, but the configuration is\n%s", c.run(1, "crm configure show"))
			}
		})
	}
}
