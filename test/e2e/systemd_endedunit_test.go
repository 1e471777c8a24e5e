// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

const (
	appFile = "/etc/systemd/system/app.service"
	// This command makes the unit invalid by adding a second ExecStart= line.
	invalidateApp  = "echo ExecStart=/bin/true >>" + appFile + "; systemctl daemon-reload; "
	removeApp      = "rm " + appFile + "; systemctl daemon-reload; "
	crashApp       = "kill -9 $(systemctl show --value -p MainPID app); "
	quitApp        = "kill $(systemctl show --value -p MainPID app); " // systemd counts SIGTERM as a clean exit.
	standbyOfNode1 = "crm_standby -N node1 -v on; "
)

// startAppOnNode1 starts a cluster in which app.service is the resource r0, and runs on node1.
func startAppOnNode1(t *testing.T, interval string, files map[string]string) *cluster {
	t.Helper()
	c := clusterWithUnits(t, files)
	c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval="+interval+" meta migration-threshold=1\nlocation home r0 100: node1")
	c.awaitResourceOn("r0", c.Node(1))
	c.awaitIdle()
	return c
}

// checkUnitRunsOnlyOnNode2 waits until r0 runs on node2. It fails the test if the unit then still runs on node1,
// or if a node has been fenced.
func (c *cluster) checkUnitRunsOnlyOnNode2(unit string) {
	c.t.Helper()
	c.awaitResourceOn("r0", c.Node(2))
	if len(c.Fence().Records()) > 0 {
		c.t.Fatalf("a node was fenced, although %s could be stopped", unit)
	}
	state := func(n int) string {
		return strings.TrimSpace(c.run(c.Node(n), "systemctl", "show", "--value", "-p", "ActiveState", unit))
	}
	if s := state(1); s != "inactive" && s != "failed" {
		c.t.Errorf("%s is %s on node1 and %s on node2:\n%s", unit, s, state(2), c.run(c.Node(2), "crm_mon", "-1", "-f"))
	}
}

// This test stops a service whose daemon has already exited. The cluster must also stop any unit that is tied to the
// service with PartOf=, even if that unit is not an active service. In one case, the tied unit is a timer. In the other
// case, it is a long-running oneshot job, which systemd shows as "activating" while it runs.
func TestTimersAndJobsStopWithTheirService(t *testing.T) {
	t.Parallel()
	for part, text := range map[string]string{
		"job.timer":    "[Timer]\nOnActiveSec=1\nOnUnitActiveSec=1\nAccuracySec=100ms\n",
		"long.service": "[Service]\nType=oneshot\nExecStart=/bin/sleep infinity\n",
	} {
		for _, tc := range []struct{ name, interval, command string }{
			{"control with only a clean exit", "2s", quitApp},
			{"invalid file and clean exit", "2s", invalidateApp + quitApp},
			{"crash during maintenance", "60s", "crm -w configure property maintenance-mode=true; " + crashApp +
				"crm -w resource refresh r0; " + standbyOfNode1 + "crm_attribute -n maintenance-mode -v false"},
		} {
			t.Run(part+"/"+tc.name, func(t *testing.T) {
				c := startAppOnNode1(t, tc.interval, map[string]string{
					"app.service": "[Unit]\nWants=" + part + "\n" + idleService,
					part:          "[Unit]\nDefaultDependencies=no\nAfter=app.service\nPartOf=app.service\n" + text,
					"job.service": "[Unit]\nPartOf=job.timer\n[Service]\nType=oneshot\nExecStart=/bin/true\n",
				})
				c.run(c.Node(1), "sh", "-ec", tc.command)
				c.checkUnitRunsOnlyOnNode2(part)
			})
		}
	}
}

// This test checks that a worker unit stops together with a service, even after the service's unit file has been
// removed. That file listed the worker in PropagatesStopTo=.
func TestStopIsPropagatedAfterUnitFileIsRemoved(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", standbyOfNode1},
		{"removed file", removeApp + standbyOfNode1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\nPropagatesStopTo=worker.service\n" + idleService,
				"worker.service": idleService,
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}

// This test checks that a later systemctl command does not hide the failure of a unit's stop
// command. In maintenance mode, an administrator either stops and masks the unit, or restarts
// it. In the restart case, the failed stop leaves the IP address in place, so the start fails
// too.
func TestLaterCommandDoesNotHideFailedStopCommand(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", "systemctl stop vip"},
		{"restart", "systemctl restart vip || true"},
		{"stop and mask", "systemctl stop vip; ln -sf /dev/null /etc/systemd/system/vip.service; systemctl daemon-reload"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"vip.service": addressUnit("oneshot", "/bin/false")})
			node := c.Node(1)
			c.startGroupOnNode1("systemd:vip")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			c.run(node, "sh", "-ec", tc.command)
			c.run(node, "crm", "-w", "resource", "refresh", "r0")
			c.run(node, "crm_standby", "-N", "node1", "-v", "on")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test ties several units to a service with PartOf=. Those units must stop in the order given by their After=
// settings. This must hold even if the service's unit file has become invalid and its daemon has exited.
func TestWorkersStopInOrderDespiteInvalidUnitFile(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", invalidateApp + crashApp},
		{"clean exit", invalidateApp + quitApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			files := map[string]string{"app.service": "[Unit]\nWants=p1.service p2.service p3.service p4.service\n" + idleService}
			after := "app.service"
			for _, name := range []string{"p1", "p2", "p3", "p4"} {
				files[name+".service"] = "[Unit]\nPartOf=app.service\nAfter=" + after + "\n" + idleService +
					"ExecStop=/bin/sh -c 'echo " + name + " >>/run/stops'\n"
				after = name + ".service"
			}
			c := startAppOnNode1(t, "2s", files)
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.awaitResourceOn("r0", c.Node(2))
			if got := strings.Join(strings.Fields(c.run(c.Node(1), "cat", "/run/stops")), " "); got != "p4 p3 p2 p1" {
				t.Errorf("the parts stopped in the order %q", got)
			}
		})
	}
}
