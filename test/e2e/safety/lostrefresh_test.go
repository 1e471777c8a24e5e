// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// withProbeGate returns a copy of the given agent script in which a probe on node3 can be paused. If the file
// hold-probe exists, the next probe renames that file to probe-held, and waits until the file release-probe
// exists.
func (c *cluster) withProbeGate(agent string) string {
	const gate = `cd @DIR@
if [ "$1${OCF_RESKEY_CRM_meta_interval:-0}${QUORATE_ROOT##*/}" = monitor0node3 ] && mv hold-probe probe-held 2>/dev/null; then
	until [ -e release-probe ]; do sleep 0.2; done
fi
`
	return strings.ReplaceAll(strings.Replace(agent, "cd @DIR@\n", gate, 1), "@DIR@", c.dir)
}

// This test checks that a refresh makes the cluster accept that a service is running with new parameters. This
// must hold even if the cluster stack on the service's node restarts at about the same time.
//
// In maintenance mode, an administrator stops the stack on node3, adds item b to the service's parameters, and
// restarts the service by hand. The stack then starts again and probes the service. As the documentation requires,
// the administrator also refreshes the resource. Depending on the test case, the refresh comes before, during or
// after the probe. The next stop must use the new parameters, and thus deactivate item b.
func TestStopUsesNewParametersAfterRefreshAndStackRestart(t *testing.T) {
	for _, moment := range []string{"after the probe", "during the probe", "while the stack is stopped"} {
		t.Run(moment, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.write("ocf/test/list", 0o755, c.withProbeGate(listAgent))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+"primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation home shares 100: node3")
			c.awaitCreation("a-node3")
			c.awaitIdle(1)
			refreshIf := func(now string) {
				if moment == now {
					t.Log(c.run(1, "crm resource refresh shares"))
				}
			}
			c.run(1, "crm -w maintenance on")
			c.stop(3)
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.write("b-node3", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
			refreshIf("while the stack is stopped")
			c.write("hold-probe", 0o644, "")
			c.start(3)
			c.awaitCreation("probe-held")
			refreshIf("during the probe")
			c.write("release-probe", 0o644, "")
			c.awaitIdle(1)
			refreshIf("after the probe")
			c.awaitIdle(1)
			c.loadConfig(1, "location home shares 100: node1")
			c.run(1, "crm -w maintenance off")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a parameter change still restarts a clone instance if the controller crashes during a
// probe. An administrator changes the address parameter of a managed clone, and refreshes the clone before the
// resulting restart. Without the restart, the instance would later be promoted with the new address, but demoted
// with the old address.
func TestPendingRestartSurvivesControllerCrashDuringProbe(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/sized", 0o755, c.withProbeGate(sizedAgent))
			prefer := func(node, score string) { c.run(1, strings.TrimSuffix(promotionScore(node, score), ";")) }
			prefer("node1", "10")
			c.loadConfig(1, "primitive db ocf:test:sized params address=A op monitor interval=10s op monitor interval=9s role=Promoted\n"+
				"clone dbs db meta promotable=true\n"+hookedService+"op stop timeout=60s\n"+
				"location apart svc 100: node2\norder first Mandatory: dbs svc")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hook-stop-node2", 0o644, awaitResume)
			c.run(1, "crm_resource -r db -p address -v B")
			c.awaitCreation("ran-stop-node2")
			c.write("hold-probe", 0o644, "")
			c.run(1, "crm_resource --refresh -r db -N node3")
			c.write("resume", 0o644, "")
			c.awaitCreation("probe-held")
			if fault == "crash" {
				c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
			}
			c.write("release-probe", 0o644, "")
			c.awaitOnline(1, 2, 3)
			c.awaitCreation("role-db-node1B")
			c.awaitIdle(1)
			prefer("node3", "100")
			c.awaitCreation("role-db-node3B")
			c.awaitIdle(1)
			prefer("node1", "1000")
			c.awaitCreation("role-db-node1B")
			if c.hasFile("role-db-node3B") {
				t.Errorf("node1 and node3 are both promoted with the address B:\n%s\n%s", c.read("witness.log"), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a parameter change still restarts a resource whose monitor once reported "degraded", which
// is not a failure. An administrator refreshes the resource between the change and the restart. The stop must use
// the parameters that the resource was started with.
func TestDegradedResourceStopsWithOldParametersDespiteRefresh(t *testing.T) {
	for _, past := range []string{"healthy", "degraded"} {
		t.Run(past, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir)+
				`if [ "$1" = monitor ] && mv degrade degraded 2>/dev/null; then exit 190; fi
if [ "$1" = monitor ] && [ -e degraded ]; then touch recovered; fi
`)
			c.loadConfig(1, "primitive shares ocf:test:list params items=a,b op monitor interval=1s\n"+hookedService+
				"op stop timeout=60s\nlocation home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
			c.awaitService(2)
			c.awaitIdle(1)
			if past == "degraded" {
				c.write("degrade", 0o644, "")
				c.awaitCreation("recovered")
				c.awaitIdle(1)
				t.Log(c.run(1, "crm_mon -1f"))
			}
			c.write("hook-stop-node2", 0o644, awaitResume)
			c.run(1, "crm_resource -r shares -p items -v a")
			c.awaitCreation("ran-stop-node2")
			c.run(1, "crm_resource --refresh -r shares")
			c.write("resume", 0o644, "")
			c.awaitIdle(1)
			c.loadConfig(1, "location home shares 100: node1")
			c.awaitCreation("a-node1")
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.awaitCreation("b-node1")
			c.awaitIdle(1)
			if c.hasFile("b-node3") {
				t.Errorf("the item b is active on node1 and node3:\n%s", c.read("list.log"))
			}
		})
	}
}

// This test checks that a refresh makes the cluster accept that a service is running with new parameters. This
// must hold even if the service's node is in maintenance only indirectly. A remote node is indirectly in
// maintenance if its connection resource is in maintenance. A guest node is indirectly in maintenance if its host
// is in maintenance.
//
// An administrator adds item b to the service's parameters, restarts the service by hand, and refreshes the
// resource. The next stop must use the new parameters, and thus deactivate item b.
func TestRefreshAcceptsNewParametersIfHostOrConnectionIsInMaintenance(t *testing.T) {
	for title, tc := range map[string]struct{ begin, end string }{
		"remote node":       {"crm -w node maintenance node4", "crm node ready node4"},
		"remote connection": {"crm -w resource maintenance node4 on", "crm resource maintenance node4 off"},
		"guest host":        {"crm -w node maintenance node1", "crm node ready node1"},
	} {
		t.Run(title, func(t *testing.T) {
			kind, _, _ := strings.Cut(title, " ")
			c := newRemoteRollbackCluster(t, kind)
			c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
			c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation place shares 100: node4")
			c.awaitCreation("a-node4")
			c.awaitIdle(1)
			c.run(1, tc.begin)
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.write("b-node4", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
			c.run(1, "crm -w resource refresh shares")
			c.awaitIdle(1)
			status := c.run(1, "crm_mon -1f")
			c.loadConfig(1, "location place shares 100: node2")
			c.run(1, tc.end)
			c.awaitCreation("b-node2")
			c.awaitIdle(1)
			if c.hasFile("b-node4") {
				t.Errorf("the item b is active on node2 and node4:\n%s\nThe status during the maintenance:\n%s", c.read("list.log"), status)
			}
		})
	}
}
