// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// succeedsOn reports whether a shell command succeeds on a node.
func (c *cluster) succeedsOn(n *lab.Node, command string) bool {
	return c.try(n, "sh", "-c", command).Err() == nil
}

// This test checks that a probe finds a running service after the alias of its systemd unit has moved to a
// different unit. The resource refers to the unit by that alias. In maintenance mode, an administrator replaces
// the unit with a new unit that has the same alias, and then refreshes the resource. If the probe missed the new
// unit, the cluster would start a second copy. In the control case, the administrator only restarts the old unit.
func TestProbeFindsServiceAfterAliasMovesToNewUnit(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, upgrade string }{
		{"control", "systemctl restart db"},
		{"new unit", "systemctl disable --now db1 && systemctl enable db2 && systemctl start db"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			const unit = idleService + "[Install]\nAlias=db.service\n"
			c := clusterWithUnits(t, map[string]string{"db1.service": unit, "db2.service": unit})
			c.onAll("systemctl enable db1")
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:db meta resource-stickiness=1000 op monitor interval=10s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.crmConfigure(node, "location better r0 200: node2")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			c.run(node, "sh", "-c", tc.upgrade)
			c.run(node, "crm_resource", "--refresh", "-r", "r0")
			c.awaitIdle()
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.awaitIdle()
			lab.For(t, 4*time.Second, "the service is active on at most one node", func() error {
				if c.succeedsOn(c.Node(2), "systemctl is-active db") && c.succeedsOn(node, "systemctl is-active db") {
					return errors.New("the service is active on both nodes")
				}
				return nil
			})
		})
	}
}

// This test checks that a systemd target does not move to another node while one of its file systems is still
// mounted. The mount unit starts and stops together with the target, but the file system is busy when the cluster
// stops the target. Each test case ties the mount unit to the target with a different setting.
func TestBusyMountBlocksMoveOfSystemdTargetForEveryDependencyType(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie string }{
		{"control", "PartOf=app.target"},
		{"BindsTo", "BindsTo=app.target"},
		{"StopWhenUnneeded", "StopWhenUnneeded=yes"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=srv-data.mount\n",
				"srv-data.mount": "[Unit]\n" + tc.tie + "\n[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
			})
			c.startGroupOnNode1("systemd:app.target")
			c.occupyDataMount(c.Node(1))
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			lab.Until(t, formTimeout, "node2 has the mount", func() error { return c.try(c.Node(2), "mountpoint", "/srv/data").Err() })
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "mountpoint /srv/data") {
				t.Error("the file system is mounted on both nodes")
			}
		})
	}
}

// This test checks that a failed start leaves no daemon behind if the resource is a systemd target. The target
// starts a service with Type=forking, whose start command launches a daemon in another cgroup. The daemon writes
// its PID file, and the start command then fails on node1. The daemon on node1 must be gone before the service
// starts on node2. In the control case, the resource is the service itself.
func TestFailedStartOfSystemdTargetLeavesNoDaemon(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, unit string }{{"control", "app"}, {"part of a target", "app.target"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/appd": "#!/bin/sh\necho $$ >/run/appd.pid\nwhile :; do sleep 0.2; done\n",
				"/usr/local/bin/appctl": "#!/bin/sh\nsystemd-run --scope --quiet sh -c 'appd &' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/appd.pid ]; do sleep 0.1; done\nsleep 1\n[ ! -e /run/app.fail ]\n",
				"app.service": "[Unit]\nPartOf=app.target\n[Service]\nType=forking\nPIDFile=/run/appd.pid\nExecStart=/usr/local/bin/appctl\n",
				"app.target":  "[Unit]\nWants=app.service\n",
			})
			c.run(c.Node(1), "touch", "/run/app.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:"+tc.unit+" op start timeout=8s op stop timeout=15s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "pidof -x appd") && c.succeedsOn(c.Node(2), "pidof -x appd") {
				t.Error("the daemon runs on both nodes")
			}
		})
	}
}

// This test checks that a stop does not signal an unrelated process whose PID is in a stale PID file. Such a file
// can remain on shared storage after a node has crashed. On node1, the PID in the file belongs to an unrelated,
// older process, and the service refuses to start because the file exists. The stop that follows must leave the
// process alone, and node1 must not be fenced. In the control case, no process has that PID.
func TestStalePIDFileDoesNotHarmAnotherProcess(t *testing.T) {
	t.Parallel()
	const bystanderPID = "$(systemctl show --value -p MainPID bystander)"
	for _, tc := range []struct{ name, pid, bystander string }{
		{"control", "4000000", idleService},
		{"ordinary process", bystanderPID, idleService},
		{"process that ignores SIGTERM", bystanderPID, "[Service]\nExecStart=/bin/sh -c 'trap \"\" TERM; exec sleep infinity'\nKillSignal=SIGINT\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/appctl": "#!/bin/sh\nsleep 0.2\n[ -e /srv/app.pid ] && exit 1\nsleep infinity &\necho $! >/srv/app.pid\n",
				"app.service":           "[Service]\nType=forking\nPIDFile=/srv/app.pid\nExecStart=/usr/local/bin/appctl\n",
				"bystander.service":     tc.bystander,
			})
			c.run(c.Node(1), "sh", "-c", "systemctl start bystander && echo "+tc.pid+" >/srv/app.pid")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op start timeout=5s op stop timeout=5s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) > 0 {
				t.Fatal("node1 was fenced, although the service never ran there")
			}
			if !c.succeedsOn(c.Node(1), "systemctl is-active bystander") {
				t.Error("the stop has terminated an unrelated process")
			}
		})
	}
}

// This test checks that the cluster recovers a service with Type=forking as soon as systemd reports that the start
// has failed. The cluster must not wait for the start timeout, even if the failed start has left a daemon running
// in another cgroup.
func TestFailedStartIsReportedBeforeTimeout(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, launcher string }{{"control", ""}, {"another scope", inAnotherScope}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/appd": "#!/bin/sh\necho $$ >/run/appd.pid\nwhile :; do sleep 0.2; done\n",
				"/usr/local/bin/appctl": "#!/bin/sh\n" + tc.launcher + " sh -c 'appd &' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/appd.pid ]; do sleep 0.1; done\nsleep 1\n[ ! -e /run/app.fail ]\n",
				"app.service": "[Service]\nType=forking\nPIDFile=/run/appd.pid\nExecStart=/usr/local/bin/appctl\n",
			})
			c.run(c.Node(1), "touch", "/run/app.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op start timeout=10m op stop timeout=15s\nlocation home r0 100: node1")
			lab.Until(t, 25*time.Second, "the service has been recovered on node2", func() error {
				return c.try(c.Node(2), "systemctl", "is-active", "app").Err()
			})
		})
	}
}
