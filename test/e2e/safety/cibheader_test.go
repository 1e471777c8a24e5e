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

// This test checks that the erased CIB of a new node does not replace the CIB of the cluster. The cluster starts
// from a cib.xml that was edited offline, and no administrator changes the CIB afterward. Node3 starts in
// isolation with an empty disk, so it has never had quorum. An administrator erases the CIB on node3, and node3
// then joins. In the control case, the administrator makes one write to the cluster before the erasure.
func TestNewNodeWithErasedCIBDoesNotWipeTheClusterCIB(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, noFencing+"primitive kept ocf:test:service params mark=active")
		defer c.logStatusAtEnd(1)
		c.powerOff(1, 2, 3)
		for n := 1; n <= 2; n++ {
			c.inNamespace("env", "CIB_file="+c.path(name(n)+storedCIB), "quorate", "crm_attribute", "-n", "batch-limit", "-v", "9")
		}
		c.check(os.RemoveAll(c.path("node3/var/lib/pacemaker")))
		c.isolateNode3()
		c.start(1, 2, 3)
		c.awaitService(1, 2)
		if !faulty {
			c.run(1, "crm_attribute -n batch-limit -v 8")
		}
		c.awaitOutput(3, "cibadmin --erase --force", "")
		c.heal()
		c.wantResources(1, 2, 3)
		t.Log(c.run(1, "cib discarded"))
	})
}

// This test checks that an edit of the root element of the CIB cannot silently disable recovery. The service fails
// after the edit. Either the service must be recovered, or the status must show "Recovery Blocked".
func TestEditingRootElementDoesNotSilentlyDisableRecovery(t *testing.T) {
	t.Parallel()
	for title, edit := range map[string]string{
		"former DC":   `<cib dc-uuid="3"/>`,
		"no quorum":   `<cib have-quorum="0"/>`,
		"low update":  `<cib num_updates="0"/>`,
		"feature set": `<cib crm_feature_set="9.0.0"/>`,
		"old schema":  `<cib validate-with="pacemaker-1.2"/>`,
		"panic":       `<cib no-quorum-panic="1"/>`,
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			defer c.logStatusAtEnd(1)
			c.loadConfig(1, service+" op monitor interval=1s")
			c.awaitIdle(1)
			c.write("new.xml", 0o600, edit)
			t.Log(c.try(1, "cibadmin -M -x "+c.path("new.xml")))
			c.pause(3 * time.Second)
			c.wantNoInstanceStopped()
			t.Log(c.run(1, "cibadmin -Q --no-children"))
			// Ignore the error, because the file is already gone if the cluster has stopped the service.
			_ = os.Remove(c.path("active-node3"))
			lab.Until(t, 15*time.Second, "the service is recovered", func() error {
				if out, _ := c.try(1, "crm_mon -1"); strings.Contains(out, "Recovery Blocked") {
					return nil
				}
				return c.runsOn(1, 2, 3)()
			})
		})
	}
}

// This test checks that the erased CIB of a replaced node does not replace the CIB of the cluster. Node3 starts in
// isolation, and its cib.xml is an old dump with a lower version than the cluster's CIB. An administrator erases
// the CIB on node3, and node3 then joins. In the control case, node3 starts without a cib.xml.
func TestOutdatedNodeWithErasedCIBDoesNotWipeTheClusterCIB(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, noFencing)
		dump := c.run(1, "cibadmin -Q")
		c.stop(3)
		c.addResources(1)
		c.check(os.RemoveAll(c.path("node3/var/lib/pacemaker")))
		if faulty {
			c.write("node3"+storedCIB, 0o600, dump)
		}
		c.isolateNode3()
		c.start(3)
		c.awaitOutput(3, "cibadmin --erase --force", "")
		c.heal()
		c.wantResources(1, 2, 3)
	})
}

// This test checks that fencing-enabled and stonith-enabled act as one option. The test disables fencing with one
// of these names, and enables it again with either name. A lost node must then be fenced.
func TestBothNamesOfFencingOptionAreEquivalent(t *testing.T) {
	t.Parallel()
	for _, names := range [][2]string{{"fencing", "fencing"}, {"fencing", "stonith"}, {"stonith", "fencing"}} {
		t.Run(names[0]+" then "+names[1], func(t *testing.T) {
			c := clusterWithService(t)
			defer c.logStatusAtEnd(1)
			c.run(1, "crm configure property no-quorum-policy=freeze "+names[0]+"-enabled=false")
			t.Logf("crm: %q", c.run(1, "crm configure property "+names[1]+"-enabled=true"))
			t.Logf("query: %q", c.run(1, "crm_attribute -G -n "+names[1]+"-enabled"))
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
