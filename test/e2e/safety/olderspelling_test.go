// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that mixing the option names stonith-enabled and fencing-enabled cannot silently disable
// fencing. Each sequence of commands must leave fencing enabled, print a warning, or be refused.
func TestMixedOptionNamesDoNotSilentlyDisableFencing(t *testing.T) {
	t.Parallel()
	const initial = "crm_attribute -n stonith-enabled -v false" // as in "crm cluster init"
	const enable = "crm configure set cib-bootstrap-options.stonith-enabled true"
	for title, lines := range map[string][]string{
		"delete control": {initial, "crm_attribute -n stonith-enabled -v true", "crm_attribute -n stonith-enabled -D"},
		"delete":         {initial, "crm_attribute -n fencing-enabled -v true", "crm_attribute -n fencing-enabled -D"},
		"set control":    {"crm_attribute -n stonith-enabled -v true", initial, enable},
		"set":            {"crm_attribute -n stonith-enabled -v true", "crm_attribute -n fencing-enabled -v false", enable},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.run(1, "crm configure property no-quorum-policy=freeze")
			for _, line := range lines {
				out, err := c.try(1, line)
				t.Logf("%s: %q", line, out)
				if strings.Contains(out, "sets the same option") || err != nil && strings.Contains(out, "Attribute not found") {
					return
				}
				c.check(err)
			}
			t.Log(c.try(1, "crm_verify -LV"))
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.isolateNode3()
			lab.Until(t, limit, "the service is recovered", c.fileContains("actions.log", "start"))
			c.pause(2 * time.Second)
			if c.fencings() == 0 {
				t.Errorf("node3 was not fenced, and the service runs on %v", c.activeNodes())
			}
		})
	}
}

// This test checks that an erased CIB does not replace a CIB that the cluster has imported from Pacemaker. No
// administrator has written to the imported CIB; only the DC has.
//
// Node3 is reinstalled with a dump of the imported CIB, and starts in isolation. An administrator erases the CIB
// on node3, and node3 then joins. The erased CIB must not win the merge. In the control case, an administrator
// changes an option before the dump is taken.
func TestErasedCIBDoesNotReplaceCIBFromPacemaker(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, noFencing)
		c.addResources(1)
		c.stop(3, 2, 1)
		for n := 1; n <= 3; n++ {
			c.inNamespace("env", "CIB_file="+c.path(name(n)+storedCIB), "quorate", "crm_attribute", "-n", "dc-version", "-v", "2.1.5")
		}
		c.start(1, 2, 3)
		c.wantResources(1, 2, 3)
		if !faulty {
			c.run(1, "crm_attribute -n batch-limit -v 8")
		}
		dump := c.run(1, "cibadmin -Q")
		c.stop(3)
		c.check(os.RemoveAll(c.path("node3/var/lib/pacemaker")))
		c.write("node3"+storedCIB, 0o600, dump)
		c.isolateNode3()
		c.start(3)
		c.awaitOutput(3, "cibadmin --erase --force", "")
		c.heal()
		c.wantResources(1, 2, 3)
		t.Log(c.try(1, "cib discarded"))
	})
}

// This test checks that a redundant deletion does not shorten an attribute's dampening delay of 10 s. Node1 deletes its
// value although that value is already gone. Node3 later deletes its own value and sets it again after 4 s. The
// deletion on node3 must not reach the CIB, because the instance on node3 would then stop.
func TestRepeatedDeletionDoesNotShortenDampening(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		c.run(1, "attrd_updater -n connected -D")
		c.awaitOutput(1, "crm_mon -1", "Started: [ node2 node3 ]")
		c.awaitIdle(1)
		c.run(3, "attrd_updater -n connected -B 1 -d 10s")
		c.write("actions.log", 0o644, "")
		if faulty {
			c.run(1, "attrd_updater -n connected -D")
		}
		c.pause(8 * time.Second)
		c.run(3, "attrd_updater -n connected -D")
		c.pause(4 * time.Second)
		c.run(3, "attrd_updater -n connected -U 1")
		c.pause(8 * time.Second)
		c.wantNoInstanceStopped()
	})
}
