// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// awaitFailCount waits until the cluster status shows a failure. If no failure appears, the function prints the state
// of db.service.
func (c *cluster) awaitFailCount(n *lab.Node) {
	c.t.Helper()
	lab.Until(c.t, 8*time.Second, "the status shows the failure", func() error {
		if status := c.run(n, "crm_mon", "-1", "-f"); !strings.Contains(status, "fail-count") {
			return errors.New(status + c.run(n, "systemctl", "show", "-p", "ActiveState", "db"))
		}
		return nil
	})
}

// This test checks that the cluster reports a failure when the only daemon of a systemd target is killed, and a
// prerequisite of the daemon stays active. A service outside the cluster also needs that prerequisite, so the
// prerequisite does not stop with the target.
func TestSharedPrerequisiteDoesNotHideDeadDaemon(t *testing.T) {
	t.Parallel()
	const unneeded = "[Unit]\nStopWhenUnneeded=yes\n"
	for _, tc := range []struct{ name, unit, text string }{
		{"control", "tunnel.service", idleService},
		{"service", "tunnel.service", unneeded + idleService},
		{"mount", "srv-data.mount", unneeded + "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			needs := "[Unit]\nRequires=" + tc.unit + "\nAfter=" + tc.unit + "\n"
			c := clusterWithUnits(t, map[string]string{
				"app.target":    "[Unit]\nWants=db.service\n",
				"db.service":    needs + "PartOf=app.target\n" + idleService,
				"other.service": needs + idleService,
				tc.unit:         tc.text,
			})
			node := c.Node(1)
			c.run(node, "systemctl", "start", "other")
			c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.awaitIdle()
			c.run(node, "sh", "-c", "kill -9 $(systemctl show --value -p MainPID db)")
			c.awaitFailCount(node)
		})
	}
}

// This test checks that the start of a systemd target fails if its only daemon cannot start. On node1, a prerequisite
// of the daemon fails.
func TestSystemdTargetFailsIfDaemonCannotStart(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie string }{{"control", "PartOf"}, {"BindsTo", "BindsTo"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":      "[Unit]\nWants=db.service\n",
				"db.service":      "[Unit]\n" + tc.tie + "=app.target\nRequires=storage.service\nAfter=storage.service\n" + idleService,
				"storage.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/test ! -e /run/broken\n",
			})
			node := c.Node(1)
			c.run(node, "touch", "/run/broken")
			c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitFailCount(node)
		})
	}
}

// slowAddressDaemon is a shell script that adds the floating IP address, and removes the address nine seconds
// after it receives SIGTERM.
var slowAddressDaemon = "#!/bin/sh\ntrap \"trap '' TERM; sleep 9; " + deleteAddressCommand + "; exit 0\" TERM\n" +
	addAddressCommand + "\necho $$ >/run/vipd.pid\nwhile :; do sleep 0.2; done\n"

// This test checks that the stop of an umbrella unit does not succeed while its daemon is still running. The
// daemon takes longer to exit than systemd's stop timeout, and SendSIGKILL=no keeps systemd from killing it.
func TestStopWaitsForDaemonThatSystemdCannotKill(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie string }{{"control", "BindsTo=vip.service"}, {"StopWhenUnneeded", "StopWhenUnneeded=yes"}} {
		t.Run(tc.name, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{
				"/usr/local/bin/vipd": slowAddressDaemon,
				"vip.service":         "[Unit]\nWants=vipd.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
				"vipd.service":        "[Unit]\n" + tc.tie + "\n[Service]\nExecStart=/usr/local/bin/vipd\nSendSIGKILL=no\nTimeoutStopSec=1\n",
			}, "until [ -s /run/vipd.pid ]; do sleep 0.1; done")
		})
	}
}

// This test checks that a stop waits for a daemon that has replaced the unit's original main process. A supervisor in a
// separate systemd scope restarts the daemon after a crash, as mysqld_safe does under "su -". The PID file then names
// the new process. Monitors accept that process as the service's daemon, so the stop must wait for that process too.
func TestStopWaitsForReplacedMainProcess(t *testing.T) {
	t.Parallel()
	const crash = "old=$(cat /run/vipd.pid); kill -9 $old; while [ \"$(cat /run/vipd.pid)\" = $old ]; do sleep 0.1; done"
	for _, tc := range []struct{ name, command string }{{"control", "true"}, {"replaced", crash}} {
		t.Run(tc.name, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{
				"/usr/local/bin/vipd": slowAddressDaemon,
				"/usr/local/bin/vipctl": "#!/bin/sh\nsystemd-run --scope --quiet sh -c 'until vipd; do :; done' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/vipd.pid ]; do sleep 0.1; done\n",
				"vip.service": "[Service]\nType=forking\nPIDFile=/run/vipd.pid\nExecStart=/usr/local/bin/vipctl\n" +
					"KillMode=none\nExecStop=/bin/sh -c 'kill $$(cat /run/vipd.pid)'\n",
			}, tc.command)
		})
	}
}

// This test checks that a group moves without fencing when its node is powered off. The group consists of a mount,
// a unit with the same dependencies as Debian's NFS server, and Debian's real nginx unit.
func TestNFSStyleUnitsMoveAtPoweroff(t *testing.T) {
	t.Parallel()
	const daemon = "[Service]\nType=forking\nExecStart=/bin/sh -c 'sleep infinity &'\n"
	c := clusterWithUnits(t, map[string]string{
		"srv-data.mount": "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
		"nfs.service": "[Unit]\nDefaultDependencies=no\nRequires=mountd.service\nWants=idmapd.service\nRequiresMountsFor=/srv/data\n" +
			"After=mountd.service idmapd.service local-fs.target\n" +
			"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/true\n",
		"mountd.service": "[Unit]\nDefaultDependencies=no\nBindsTo=nfs.service\nAfter=local-fs.target\n" + daemon,
		"idmapd.service": "[Unit]\nDefaultDependencies=no\nBindsTo=nfs.service\nAfter=local-fs.target\n" + daemon,
	})
	c.startGroupOnNode1("systemd:srv-data.mount", "systemd:nfs", "systemd:nginx")
	c.try(c.Node(1), "systemctl", "poweroff")
	c.awaitResourceOn("r2", c.Node(2))
	if r := c.Fence().Records(); len(r) > 0 {
		t.Errorf("%s was fenced during a clean shutdown", r[0].Node)
	}
}

// This test checks that the cluster reports a failure when the only daemon of a systemd target is killed. The
// daemon's unit starts a metrics exporter, which has Requires= on the daemon. The exporter must not make the
// target appear healthy.
func TestMetricsExporterDoesNotHideDeadDaemon(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"app.target":       "[Unit]\nWants=db.service\n",
		"db.service":       "[Unit]\nPartOf=app.target\nWants=exporter.service\n" + idleService,
		"exporter.service": "[Unit]\nRequires=db.service\nAfter=db.service\n" + idleService,
	})
	node := c.Node(1)
	c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=1s\nlocation home r0 100: node1")
	c.awaitResourceOn("r0", node)
	c.awaitIdle()
	c.run(node, "sh", "-c", "kill -9 $(systemctl show --value -p MainPID db)")
	c.awaitFailCount(node)
}

// This test checks that the start of a oneshot service does not wait for a long-running helper unit. The service
// starts the helper unit, and the helper unit depends on the service through Requires=. The service does its work
// in its own start command, so the helper unit must not make the start time out.
func TestLongJobDoesNotFailStartOfOneshotService(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"app.service":  "[Unit]\nWants=warm.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/app\n",
		"warm.service": "[Unit]\nAfter=app.service\nRequires=app.service\n[Service]\nType=oneshot\nExecStart=/bin/sleep 60\n",
	})
	node := c.Node(1)
	c.crmConfigure(node, "primitive r0 systemd:app op start timeout=5s\nlocation home r0 100: node1")
	lab.For(t, 9*time.Second, "the resource does not fail", func() error {
		if status := c.run(node, "crm_mon", "-1", "-f"); strings.Contains(status, "fail-count") {
			return errors.New(status)
		}
		return nil
	})
}
