// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// checkAddressMovesToNode2 waits until r0 runs on node2. It fails the test if node1 then still has the floating IP
// address, unless node1 has been fenced.
func (c *cluster) checkAddressMovesToNode2() {
	c.t.Helper()
	c.awaitResourceOn("r0", c.Node(2))
	if len(c.Fence().Records()) == 0 && strings.Contains(c.run(c.Node(1), "ip", "-o", "address"), floatingIP.String()+"/") {
		c.t.Errorf("node1 still has the address, and was not fenced:\n%s", c.run(c.Node(2), "crm_mon", "-1", "-f"))
	}
}

// This test checks that stopping a crashed service also stops a worker unit that is tied to
// the service with PartOf=. This must hold even if systemd can no longer load the service's
// unit file. The worker holds the floating IP address.
func TestWorkerStopsDespiteUnloadableServiceUnit(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control with only a crash", crashApp},
		{"control with only an invalid file", invalidateApp + standbyOfNode1},
		{"control with a masked unit and a crash", "ln -sf /dev/null " + appFile + "; systemctl daemon-reload; " + crashApp},
		{"invalid file and crash", invalidateApp + crashApp},
		{"removed file and crash", removeApp + crashApp},
		{"invalid file and clean exit", invalidateApp + quitApp},
		{"removed file and clean exit", removeApp + quitApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": "[Unit]\nAfter=app.service\nPartOf=app.service\n" + addressUnit("oneshot", deleteAddressCommand),
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.checkAddressMovesToNode2()
			if len(c.Fence().Records()) > 0 {
				t.Error("a node was fenced, although the part could be stopped")
			}
		})
	}
}

// This test checks that a probe does not report a oneshot service as stopped after its stop command has failed
// during maintenance. The administrator gets no hint of the failure, because "systemctl stop" exits with 0.
func TestProbeNoticesFailedStopCommandDuringMaintenance(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, stop string
		refresh    bool
	}{
		{"control with a working stop command", deleteAddressCommand, true},
		{"control without a refresh", "/bin/false", false},
		{"failed stop command and refresh", "/bin/false", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"vip.service": addressUnit("oneshot", tc.stop)})
			node := c.Node(1)
			c.startGroupOnNode1("systemd:vip")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			c.run(node, "systemctl", "stop", "vip")
			if tc.refresh {
				c.run(node, "crm_resource", "--refresh", "-r", "r0")
			}
			c.awaitIdle()
			c.run(node, "crm_standby", "-N", "node1", "-v", "on")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that a failed stop command leads to fencing even if systemd began the stop. The prerequisite of a
// oneshot service crashes, so systemd stops the service. In the second case, the administrator cleans up the failed
// monitor while the resource is unmanaged.
func TestCleanupDoesNotHideFailedStopCommand(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name    string
		cleanup bool
	}{{"control", false}, {"cleanup", true}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"engine.service": idleService,
				"vip.service": "[Unit]\nBindsTo=engine.service\nAfter=engine.service\n" +
					addressUnit("oneshot", "/bin/sh -c 'systemctl is-active engine && "+deleteAddressCommand+"'"),
			})
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:vip op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.run(node, "crm", "-w", "resource", "unmanage", "r0")
			c.run(node, "systemctl", "kill", "-s", "KILL", "engine")
			c.awaitFailCount(node)
			if tc.cleanup {
				c.run(node, "crm", "-w", "resource", "cleanup", "r0")
			}
			c.run(node, "crm_standby", "-N", "node1", "-v", "on")
			c.run(c.Node(2), "crm", "resource", "manage", "r0")
			c.checkAddressMovesToNode2()
		})
	}
}
