// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that fencing works again after a temporary override has been deleted. The CIB has
// fencing-enabled=true. An administrator sets stonith-enabled=false, and later deletes that setting.
func TestDeletingStonithEnabledFalseTurnsFencingBackOn(t *testing.T) {
	t.Parallel()
	for title, lines := range map[string][]string{
		"control":   {"crm_attribute -n fencing-enabled -v false", "crm_attribute -n fencing-enabled -D"},
		"attribute": {"crm_attribute -n stonith-enabled -v false", "crm_attribute -n stonith-enabled -D"},
		"set":       {"crm configure property temporary: stonith-enabled=false", "crm configure delete temporary"},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.run(1, "crm_attribute -n stonith-enabled -D")
			c.run(1, "crm configure property no-quorum-policy=freeze fencing-enabled=true")
			for _, line := range lines {
				t.Logf("%s: %q", line, c.run(1, line))
			}
			t.Log(c.try(1, "crm_attribute -G -n stonith-enabled"))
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

// This test checks that an erased CIB does not replace a CIB that the cluster has imported from an edited cib.xml. An
// administrator dumps the CIB after the import. Later, node3 is reinstalled from that dump and starts in isolation. An
// administrator erases the CIB on node3, and node3 then joins. In the control case, the cluster has created its CIB
// from scratch instead of importing it.
func TestErasedCIBDoesNotReplaceImportedCIB(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, noFencing)
		if faulty {
			c.powerOff(1, 2, 3)
			for n := 1; n <= 3; n++ {
				c.inNamespace("env", "CIB_file="+c.path(name(n)+storedCIB), "quorate", "crm_attribute", "-n", "batch-limit", "-v", "9")
			}
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
		}
		c.run(1, "crm_attribute -n batch-limit -v 8")
		dump := c.run(1, "cibadmin -Q")
		c.stop(3)
		c.addResources(1)
		c.check(os.RemoveAll(c.path("node3/var/lib/pacemaker")))
		c.write("node3"+storedCIB, 0o600, dump)
		c.isolateNode3()
		c.start(3)
		c.awaitOutput(3, "cibadmin --erase --force", "")
		c.heal()
		c.wantResources(1, 2, 3)
	})
}

// This test checks that a parameter change restarts each affected service exactly once if the agent's meta-data
// action keeps failing.
func TestParameterChangeRestartsOnceWhileMetadataFails(t *testing.T) {
	breaks := func(c *cluster) {
		c.write("ocf/test/db", 0o755, strings.Replace(c.read("ocf/test/db"), "\nmeta-data)", "\nmeta-data) exit 1;", 1))
		c.write("actions.log", 0o644, "")
	}
	starts := func(want int) remoteStep {
		return func(c *cluster) {
			c.pause(8 * time.Second)
			if got := strings.Count(c.read("actions.log"), "start"); got != want {
				c.t.Errorf("%d starts, want %d", got, want)
			}
		}
	}
	group := func(params string) remoteStep {
		text, members := "", "group all"
		for i := range 6 {
			text += fmt.Sprintf("primitive r%d ocf:test:db params prefix=r%[1]d %s op monitor interval=2s\n", i, params)
			members += fmt.Sprintf(" r%d", i)
		}
		return configures(text + members)
	}
	resizes := runsTool("crm_resource -r svc -p size -v 2")
	runVersionScenarios(t, map[string][]remoteStep{
		"control":  {breaks, setsPort, starts(1)},
		"probed":   {refreshesAll, breaks, setsPort, starts(1)},
		"reloaded": {refreshesAll, resizes, breaks, setsPort, starts(1)},
		"group":    {group(""), breaks, group("port=1"), starts(6)},
	})
}

// This test checks a command that sets both stonith-enabled and fencing-enabled, which are two names of one
// option. The newer name, fencing-enabled, comes last in the command and takes precedence, so its value must
// apply.
func TestNewerAliasOfAnOptionTakesPrecedence(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.run(1, "crm configure property fencing-enabled=true")
		t.Log(c.run(1, fmt.Sprintf("crm configure property stonith-enabled=%t fencing-enabled=true", !faulty)))
		if got := c.run(1, "crm_attribute -q -G -n fencing-enabled"); !strings.Contains(got, "true") {
			t.Errorf("fencing-enabled is %s", got)
		}
	})
}
