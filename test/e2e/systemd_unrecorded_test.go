// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// dataMountWith returns the text of the unit srv-data.mount, with the given setting in its [Unit] section.
func dataMountWith(setting string) string {
	return "[Unit]\n" + setting + "\n[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n"
}

// occupyDataMount starts the unit "visitor", whose working directory keeps /srv/data busy.
func (c *cluster) occupyDataMount(n *lab.Node) {
	c.t.Helper()
	c.awaitSuccessOn(n, "mountpoint /srv/data")
	c.run(n, "systemd-run", "--quiet", "--unit=visitor", "sh", "-c", "cd /srv/data && touch /run/busy && exec sleep 1000")
	c.awaitSuccessOn(n, "test -e /run/busy")
}

// awaitSuccessOn waits until a shell command succeeds on a node.
func (c *cluster) awaitSuccessOn(n *lab.Node, command string) {
	c.t.Helper()
	lab.Until(c.t, formTimeout, command+" succeeds on "+n.Name, func() error { return c.try(n, "sh", "-c", command).Err() })
}

// An ordinary service requires a mount that has StopWhenUnneeded=yes. The mount is busy when the cluster stops the service.
// The service must not start on another node while the mount remains. In the control, the resource is a target.
func TestServiceDoesNotMoveWhileItsUnneededMountRemains(t *testing.T) {
	for _, tc := range []struct{ name, unit string }{{"control", "app.target"}, {"service", "app.service"}} {
		t.Run(tc.name, func(t *testing.T) {
			const needsMount = "[Unit]\nRequires=srv-data.mount\nAfter=srv-data.mount\n"
			c := clusterWithUnits(t, map[string]string{
				"app.target":     needsMount,
				"app.service":    needsMount + idleService,
				"srv-data.mount": dataMountWith("StopWhenUnneeded=yes"),
			})
			c.startGroupOnNode1("systemd:" + tc.unit)
			c.occupyDataMount(c.Node(1))
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitSuccessOn(c.Node(2), "mountpoint /srv/data")
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "mountpoint /srv/data") {
				t.Error("the file system is mounted on both nodes")
			}
		})
	}
}

// The start of a service does not succeed on node1, and a mount that is a part of the service is busy. The service must
// not start on node2 while the mount remains. The start fails in the control, and times out in the other case.
func TestServiceDoesNotMoveWhileItsMountRemainsAfterAStartTimeout(t *testing.T) {
	for _, tc := range []struct{ name, trouble string }{{"control", "exit 1"}, {"timeout", "exec sleep 1000"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/prepare": "#!/bin/sh\n[ -e /run/app.fail ] || exit 0\n" +
					"until [ -e /run/busy ]; do sleep 0.1; done\n" + tc.trouble + "\n",
				"app.service":    "[Unit]\nWants=srv-data.mount\nAfter=srv-data.mount\n" + idleService + "ExecStartPre=/usr/local/bin/prepare\n",
				"srv-data.mount": dataMountWith("PartOf=app.service"),
			})
			c.run(c.Node(1), "touch", "/run/app.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op start timeout=8s op stop timeout=15s\nlocation home r0 100: node1")
			c.occupyDataMount(c.Node(1))
			c.awaitSuccessOn(c.Node(2), "mountpoint /srv/data")
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "mountpoint /srv/data") {
				t.Error("the file system is mounted on both nodes")
			}
		})
	}
}

// A target and a service outside the cluster share a local mount that has StopWhenUnneeded=yes. Before the cluster starts
// the target, one attempt to unmount it has failed. When the cluster stops the target, the mount is not busy, and stays only
// because the other service wants it. The node must not be fenced. In the control, no unmount has failed.
func TestEarlierFailedUnmountDoesNotFailALaterStop(t *testing.T) {
	for _, tc := range []struct{ name, earlier string }{{"control", "true"}, {"earlier failure", "! systemctl stop srv-data.mount"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=srv-data.mount\n",
				"other.service":  "[Unit]\nWants=srv-data.mount\n" + idleService,
				"srv-data.mount": dataMountWith("StopWhenUnneeded=yes"),
			})
			node := c.Node(1)
			c.run(node, "systemctl", "start", "other")
			c.occupyDataMount(node)
			c.run(node, "sh", "-c", tc.earlier)
			c.run(node, "systemctl", "stop", "visitor")
			c.startGroupOnNode1("systemd:app.target")
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) > 0 {
				t.Error("node1 was fenced, although nothing failed while the resource existed")
			}
		})
	}
}

// The administrator disables an active unit, which removes its alias. Later the unit's daemon exits cleanly, and its part
// keeps running. That part must be stopped before the resource starts elsewhere. The control uses the primary name.
func TestPartRunsOnceIfItsUnitEndsAfterLosingItsAlias(t *testing.T) {
	for _, tc := range []struct{ name, unit string }{{"control", "app"}, {"alias", "shop"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService + "[Install]\nAlias=shop.service\n",
				"worker.service": "[Unit]\nPartOf=app.service\n" + idleService,
			})
			c.onAll("systemctl enable app")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:"+tc.unit+" meta migration-threshold=1 op monitor interval=2s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "sh", "-c", "systemctl disable app && systemctl kill app")
			c.awaitSuccessOn(c.Node(2), "systemctl is-active worker")
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "systemctl is-active worker") {
				t.Error("the part runs on both nodes")
			}
		})
	}
}

// A forking part launches its daemon in another control group, and the daemon writes its PID file. On node1, the part's
// start then fails. The daemon must be gone when the resource has moved. In the control, the resource is a target, whose
// start waits for the part. The start of a service does not wait.
func TestDaemonOfServicePartRunsOnceIfItsStartFails(t *testing.T) {
	for _, tc := range []struct{ name, unit string }{{"control", "app.target"}, {"service", "app.service"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/appd": "#!/bin/sh\necho $$ >/run/appd.pid\nwhile :; do sleep 0.2; done\n",
				"/usr/local/bin/appctl": "#!/bin/sh\nsleep 2\n" + inAnotherScope + " sh -c 'appd &' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/appd.pid ]; do sleep 0.1; done\nsleep 1\n[ ! -e /run/app.fail ]\n",
				"worker.service": "[Unit]\nPartOf=" + tc.unit + "\n[Service]\nType=forking\nPIDFile=/run/appd.pid\nExecStart=/usr/local/bin/appctl\n",
				"app.target":     "[Unit]\nWants=worker.service\n",
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
			})
			c.run(c.Node(1), "touch", "/run/app.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:"+tc.unit+" op monitor interval=60s op stop timeout=15s\nlocation home r0 100: node1")
			c.awaitSuccessOn(c.Node(1), "systemctl is-failed worker")
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitSuccessOn(c.Node(2), "systemctl is-active worker")
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "pidof -x appd") {
				t.Error("the daemon runs on both nodes")
			}
		})
	}
}

// A database is a part of a service, and starts successfully. The start of the service itself then times out on node1.
// systemd supervises the database, so the cluster must not signal it while its stop command is still saving its data. In
// the control, the start of the service fails instead.
func TestSupervisedPartIsNotSignaledDuringItsStopCommand(t *testing.T) {
	for _, tc := range []struct{ name, trouble string }{{"control", "exit 1"}, {"timeout", "exec sleep 1000"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/usr/local/bin/prepare": "#!/bin/sh\n[ -e /run/app.fail ] || exit 0\n" + tc.trouble + "\n",
				"/usr/local/bin/dbstart": "#!/bin/sh\nsleep infinity &\necho $! >/run/db.pid\n",
				"/usr/local/bin/dbstop":  "#!/bin/sh\nsleep 2\nkill -0 \"$MAINPID\" && touch /run/db.saved\nexit 0\n",
				"app.service":            "[Unit]\nWants=db.service\nAfter=db.service\n" + idleService + "ExecStartPre=/usr/local/bin/prepare\n",
				"db.service": "[Unit]\nPartOf=app.service\n[Service]\nType=forking\nPIDFile=/run/db.pid\n" +
					"ExecStart=/usr/local/bin/dbstart\nExecStop=/usr/local/bin/dbstop\n",
			})
			c.run(c.Node(1), "touch", "/run/app.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op start timeout=5s op stop timeout=15s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(2))
			if !c.succeedsOn(c.Node(1), "test -e /run/db.saved") {
				t.Error("the database was terminated before its stop command had finished")
			}
		})
	}
}
