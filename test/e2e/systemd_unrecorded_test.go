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

// This test checks that a service does not start on another node while its file system is
// still mounted on the old node. The service requires a mount unit with StopWhenUnneeded=yes,
// and the file system is busy when the cluster stops the service. In the control case, the
// resource is a systemd target instead of a service.
func TestBusyRequiredMountPreventsServiceFromMoving(t *testing.T) {
	t.Parallel()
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

// This test checks that a service does not start on node2 while its file system is still
// mounted on node1. The service's start times out on node1. The mount is tied to the service
// with PartOf=, but is busy and cannot be unmounted. In the control case, the start fails
// instead of timing out.
func TestBusyMountBlocksFailoverAfterStartTimeout(t *testing.T) {
	t.Parallel()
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

// This test checks that a stop does not fail because of an earlier failure to unmount a file system. A systemd target
// shares a local mount with a service that the cluster does not manage. The mount has StopWhenUnneeded=yes. One attempt
// to unmount it fails before the cluster starts the target. When the cluster stops the target, the mount is no longer
// busy, and remains only because the other service needs it. The node must not be fenced. The control case has no
// failed unmount.
func TestEarlierFailedUnmountDoesNotFailALaterStop(t *testing.T) {
	t.Parallel()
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

// This test checks that a worker unit does not run twice after its service has lost an alias. The resource refers to
// the service by that alias. An administrator disables the running service, which removes the alias. The service's
// daemon later exits cleanly, but the worker, which is tied to the service with PartOf=, keeps running. The worker must
// be stopped before the resource starts elsewhere. In the control case, the resource uses the service's real name.
func TestWorkerIsNotDuplicatedAfterAliasRemoval(t *testing.T) {
	t.Parallel()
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

// This test checks that the failed start of a worker unit leaves no daemon behind. The worker
// has Type=forking, and is tied to the resource's unit with PartOf=. It launches a daemon in
// another cgroup, the daemon writes its PID file, and the worker's start then fails on node1.
// The daemon must be gone once the resource has moved.
//
// The resource is a service, whose start does not wait for the worker. In the control case,
// the resource is a systemd target, whose start does wait.
func TestFailedStartOfWorkerUnitLeavesNoDaemon(t *testing.T) {
	t.Parallel()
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

// This test checks that the cluster does not signal a database while the database's stop
// command is still saving its data. The database is a unit that is tied to a service with
// PartOf=. The database starts successfully on node1, but the start of the service then times
// out. systemd supervises the database, so the cluster must leave the stop to systemd. In the
// control case, the start of the service fails instead of timing out.
func TestWorkerUnitIsNotSignaledDuringItsStopCommand(t *testing.T) {
	t.Parallel()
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
