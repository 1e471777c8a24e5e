// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a deleted resource is stopped with its own stop timeout. The stop takes longer than the
// timeout in op_defaults, but less time than the resource's own timeout, so the cluster must not fence any node.
func TestDeletedResourceKeepsConfiguredStopTimeout(t *testing.T) {
	c := newCluster(t, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "op_defaults timeout=5s\n"+fenceDevice+service+" op stop timeout=60s")
	c.awaitText("actions.log", "start node")
	c.awaitIdle(1)
	c.write("slow-stop", 0o644, "8")
	c.run(1, "cibadmin --delete --xpath //primitive[@id='svc']")
	c.awaitText("actions.log", "stop node")
	c.awaitIdle(1)
	if c.fencings() > 0 {
		t.Errorf("a healthy node was fenced\n%s", c.read("actions.log"))
	}
}

// This test checks that "crm configure delete --force" can delete a running clone or group together with its
// primitive. The primitive must stop, and must disappear from the configuration.
func TestForcedDeletionRemovesCloneOrGroupWithItsPrimitive(t *testing.T) {
	for _, kind := range []string{"clone", "group"} {
		t.Run(kind, func(t *testing.T) {
			c := newCluster(t, 1)
			c.start(1)
			c.awaitOnline(1)
			c.loadConfig(1, noFencing+service+"\n"+kind+" outer svc meta target-role=Started")
			c.awaitService(1)
			c.awaitIdle(1)
			c.run(1, "crm configure delete --force outer svc")
			if left := c.run(1, "crm configure show"); strings.Contains(left, "svc") || len(c.activeNodes()) > 0 {
				t.Errorf("the service is active on %v, and the configuration is\n%s", c.activeNodes(), left)
			}
		})
	}
}
