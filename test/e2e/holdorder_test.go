// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// orderedServices are two services that record their stops. The service app takes three seconds to stop, so it finishes
// last if systemd stops both services at once.
var orderedServices = map[string]string{
	"db.service":  idleService + "ExecStop=/bin/sh -c 'echo db >>/run/lab/events'\n",
	"app.service": idleService + "ExecStop=/bin/sh -c 'sleep 3; echo app >>/run/lab/events'\n",
}

func (c *cluster) expectAppStoppedBeforeDatabase() {
	c.t.Helper()
	events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
	c.must(err)
	if string(events) != "app\ndb\n" {
		c.t.Errorf("the group stopped out of order: %q", events)
	}
}

// This test switches a remote node to another systemd target, and checks that the node's group stops in order. The
// switch stops the executor, because the executor's unit is not enabled and so is not wanted by multi-user.target.
func TestIsolateOfRemoteNodeKeepsStopOrder(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", "poweroff"},
		{"multi-user", "--no-block isolate multi-user.target"},
		{"rescue", "--no-block isolate rescue.target"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, far := clusterWithRemoteMachine(t, orderedServices)
			c.run(far, "systemctl", "disable", "pacemaker_remote")
			c.crmConfigure(c.Node(1), "primitive db systemd:db op monitor interval=10s\nprimitive app systemd:app op monitor interval=10s\n"+
				"group g db app\nlocation home g 100: node3\nlocation next g 50: node2")
			c.awaitResourceOn("app", far)
			c.awaitIdle()
			c.try(far, strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("app", c.Node(2))
			c.expectAppStoppedBeforeDatabase()
		})
	}
}

// This test is like TestIsolateOfRemoteNodeKeepsStopOrder, but switches a cluster node, rather than a remote node, to
// another systemd target.
func TestIsolateOfClusterNodeKeepsStopOrder(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, orderedServices)
	c.startGroupOnNode1("systemd:db", "systemd:app")
	c.try(c.Node(1), "systemctl", "--no-block", "isolate", "rescue.target")
	c.awaitResourceOn("r1", c.Node(2))
	c.expectAppStoppedBeforeDatabase()
	c.expectNoFencing(time.Second)
}

// This test checks that a poweroff causes no fencing. A resource agent stops app.service, and the stop command of that
// unit in turn stops helper.service. The helper is ordered before the network mounts.
func TestPoweroffLetsAgentStopServiceThatStopsHelper(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, options string }{{"control", "rw"}, {"network mount", "_netdev"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"helper.service": "[Unit]\n" + beforeNetworkMounts + idleService,
				"app.service": "[Unit]\nWants=helper.service\n" + beforeNetworkMounts + idleService +
					"ExecStop=/bin/systemctl stop helper\n",
				"/usr/lib/ocf/resource.d/test/unit": unitAgent,
			})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(strings.Replace(networkFilesystem, "_netdev", tc.options, 1), "ocf:test:unit")
			c.try(c.Node(1), "systemctl", "poweroff")
			c.awaitResourceOn("r1", c.Node(2))
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks that a slow "systemctl daemon-reload" does not make a monitor fail. The reload must not cause a
// false warning about the hold units either. Hold units are the systemd units that preserve the stop order at poweroff.
func TestSlowDaemonReloadDoesNotDisturbMonitors(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"/etc/init.d/plain": "#!/bin/sh\ncase $1 in\nstart) touch /run/plain ;;\nstop) rm -f /run/plain ;;\n" +
			"status) test -e /run/plain || exit 3 ;;\nesac\n",
	})
	n := c.Node(1)
	c.onAll("mkdir -p /srv/data /etc/systemd/system-generators")
	c.crmConfigure(n, "primitive fs "+networkFilesystem+" op monitor interval=2s\n"+
		"primitive plain lsb:plain op monitor interval=1s timeout=2s\ngroup g fs plain\nlocation home g 100: node1")
	c.awaitResourceOn("plain", n)
	c.awaitIdle()
	c.must(n.WriteFile("/etc/systemd/system-generators/slow", 0o755, "#!/bin/sh\nsleep 9\n"))
	c.run(n, "systemctl", "daemon-reload")
	c.expectNoFencing(3 * time.Second)
	if out := c.run(n, "crm_mon", "-1"); strings.Contains(out, "Failed Resource Actions") {
		t.Errorf("a monitor failed:\n%s", out)
	}
	for line := range strings.Lines(c.run(n, "journalctl", "-u", "quorate-lrmd")) {
		if strings.Contains(line, "cannot update the systemd ordering") {
			t.Errorf("the executor warned although no hold unit was missing: %s", line)
		}
	}
}

// This test runs frequent monitors while the cluster stack stops. The monitors must not disturb the stop order. They
// also must not leave behind a hold unit, which is a systemd unit that preserves that order at poweroff.
func TestFrequentMonitorsLeaveNoHoldUnitAfterStackStop(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, maintenance, command string }{
		{"drain", "false", "stop pacemaker"},
		{"maintenance", "true", "stop pacemaker"},
		{"poweroff", "false", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, orderedServices)
			n := c.Node(1)
			c.onAll("mkdir -p /srv/data")
			const monitor = " op monitor interval=100ms\n"
			c.crmConfigure(n, "primitive fs "+networkFilesystem+monitor+"primitive db systemd:db"+monitor+
				"primitive app systemd:app"+monitor+"group g fs db app\nlocation home g 100: node1")
			c.awaitResourceOn("app", n)
			c.crmConfigure(n, "property maintenance-mode="+tc.maintenance)
			c.awaitIdle()
			c.try(n, strings.Fields("systemctl "+tc.command)...)
			if tc.maintenance == "false" {
				c.awaitResourceOn("app", c.Node(2))
				c.expectAppStoppedBeforeDatabase()
			}
			c.expectNoFencing(time.Second)
			if tc.command == "poweroff" {
				return
			}
			if out := c.run(n, "systemctl", "list-units", "--state=active", "--no-legend", "cluster-hold-*", "quorate-drain.*"); out != "" {
				t.Errorf("these units are still active:\n%s", out)
			}
		})
	}
}

// This test checks that a group on a remote node stops in order when the administrator stops the executor's systemd
// unit. The unit of one resource in the group has a Requires= dependency on the executor. It has no After= dependency.
func TestStopOfRemoteExecutorKeepsOrderOfUnitsThatRequireIt(t *testing.T) {
	t.Parallel()
	c, far := clusterWithRemoteMachine(t, orderedServices)
	c.must(far.WriteFile("/etc/systemd/system/db.service", 0o644,
		"[Unit]\nRequires=pacemaker_remote.service\n"+orderedServices["db.service"]))
	c.run(far, "systemctl", "daemon-reload")
	c.crmConfigure(c.Node(1), "primitive db systemd:db op monitor interval=10s\nprimitive app systemd:app op monitor interval=10s\n"+
		"group g db app\nlocation home g 100: node3\nlocation next g 50: node2")
	c.awaitResourceOn("app", far)
	c.awaitIdle()
	c.run(far, "systemctl", "stop", "pacemaker_remote")
	c.awaitResourceOn("app", c.Node(2))
	c.expectAppStoppedBeforeDatabase()
}
