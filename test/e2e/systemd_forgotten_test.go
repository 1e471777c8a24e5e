// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// inAnotherScope is a command prefix that runs a command outside the unit's cgroup, as "su -" does.
const inAnotherScope = "systemd-run --scope --quiet"

// forkingDaemon returns the files of "vip", a service with Type=forking. The service's daemon holds the floating
// IP address, and needs the given number of seconds to exit. The argument afterLaunch is the last shell command of
// the service's start script.
func forkingDaemon(launcher, exitSeconds, afterLaunch string) map[string]string {
	return map[string]string{
		"/usr/local/bin/vipd": "#!/bin/sh\ntrap \"trap '' TERM; touch /run/vipd.exiting; sleep " + exitSeconds + "; " +
			deleteAddressCommand + "; exit 0\" TERM\n" +
			addAddressCommand + "\necho $$ >/run/vipd.pid\nwhile :; do sleep 0.2; done\n",
		"/usr/local/bin/vipctl": "#!/bin/sh\n" + launcher + " sh -c 'vipd &' </dev/null >/dev/null 2>&1 &\n" +
			"until [ -s /run/vipd.pid ]; do sleep 0.1; done\nsleep 0.3\n" + afterLaunch + "\n",
		"vip.service": "[Service]\nType=forking\nPIDFile=/run/vipd.pid\nExecStart=/usr/local/bin/vipctl\n",
	}
}

// slowDaemon is like forkingDaemon, but sets KillMode=none, so systemd does not signal the daemon. Instead, an
// ExecStop= command sends SIGTERM and returns without waiting for the daemon to exit.
func slowDaemon(launcher, exitSeconds string) map[string]string {
	files := forkingDaemon(launcher, exitSeconds, "")
	files["vip.service"] += "KillMode=none\nExecStop=/bin/kill $MAINPID\n"
	return files
}

// This test checks that a stop fails if the daemon needs a minute to exit and the stop timeout is 15 s. That must
// hold whether the daemon runs inside or outside the unit's cgroup.
func TestStopFailsIfMainProcessExitsTooSlowly(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, launcher string }{{"control", ""}, {"another scope", inAnotherScope}} {
		t.Run(tc.name, func(t *testing.T) {
			const systemdKnowsDaemon = `[ "$(systemctl show --value -p MainPID vip)" = "$(cat /run/vipd.pid)" ]`
			if !moveAddressUnit(t, slowDaemon(tc.launcher, "60"), systemdKnowsDaemon) {
				t.Error("the resource has moved without a fencing, although its daemon has not exited")
			}
		})
	}
}

// This test checks that a stop still waits for the daemon to exit if the stop is repeated after an executor crash.
// The daemon needs 11 s to exit, and the executor crashes while the first stop is waiting.
func TestRepeatedStopWaitsForMainProcess(t *testing.T) {
	t.Parallel()
	const crash = `systemd-run --quiet sh -c 'until [ -e /run/vipd.exiting ]; do sleep 0.1; done; sleep 2; ` +
		`systemctl kill --kill-whom=main -s KILL quorate-lrmd'`
	for _, tc := range []struct{ name, launcher, command string }{
		{"control without a crash", inAnotherScope, "true"},
		{"control in the same scope", "", crash},
		{"another scope", inAnotherScope, crash},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if moveAddressUnit(t, slowDaemon(tc.launcher, "11"), tc.command) {
				t.Error("node1 was fenced, although its daemon exited within the timeout")
			}
		})
	}
}

// This test checks that the cluster does not start a second copy of a service after the alias of its systemd unit
// is removed. The resource refers to the unit by that alias, just as systemd:bind9 refers to named.service. The
// test runs "systemctl disable", which removes the alias but leaves the service running.
func TestRemovingAUnitAliasDoesNotDuplicateService(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, unit string }{{"control", "vip"}, {"alias", "address"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"vip.service": idleService + "ExecStartPre=" + addAddressCommand + "\nExecStopPost=-" + deleteAddressCommand +
					"\n[Install]\nWantedBy=multi-user.target\nAlias=address.service\n",
			})
			c.onAll("systemctl enable vip") // Enable the unit, as a Debian package does during its installation.
			c.startGroupOnNode1("systemd:" + tc.unit)
			c.run(c.Node(1), "systemctl", "disable", "vip")
			lab.For(t, 12*time.Second, "r0 stays on node1 across a monitor", func() error {
				return c.try(c.Node(2), "sh", "-c", "crm_resource --locate -r r0 | grep node1").Err()
			})
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) > 0 || c.try(c.Node(1), "systemctl", "is-active", "vip").Err() == nil {
				t.Error("node1 was fenced, or the service still runs there")
			}
		})
	}
}

// This test checks that the failed start of a service with Type=forking leaves no daemon behind. The start command
// launches the daemon, and the daemon writes its PID file. The start command then fails on node1. The daemon on
// node1 must be gone before the service starts on node2.
func TestFailedStartOfForkingServiceLeavesNoDaemon(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, launcher string }{{"control", ""}, {"another scope", inAnotherScope}} {
		t.Run(tc.name, func(t *testing.T) {
			files := forkingDaemon(tc.launcher, "0", "[ ! -e /run/vip.fail ]")
			files["vip.service"] += "ExecStop=/bin/sh -c 'kill $$(cat /run/vipd.pid)'\n"
			c := clusterWithUnits(t, files)
			c.run(c.Node(1), "touch", "/run/vip.fail")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:vip op monitor interval=10s op stop timeout=15s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) > 0 || c.try(c.Node(1), "pidof", "-x", "vipd").Err() == nil {
				t.Error("node1 was fenced, or the daemon still runs there")
			}
		})
	}
}

// This test checks that a probe does not report a service as stopped while systemd is waiting to restart the
// service. The daemon crashes on node1, and an administrator refreshes the resource before systemd has restarted
// the daemon. The resource prefers node2. If the probe reported "stopped", the cluster would start the service on
// node2 while systemd restarts it on node1.
func TestProbeDetectsPendingRestartBySystemd(t *testing.T) {
	t.Parallel()
	const restart = "[Service]\nRestart=on-failure\nRestartSec=5\n"
	for _, tc := range []struct{ name, class, override string }{
		// The cluster's drop-in file normally disables Restart=. The override file in this case takes precedence over
		// that drop-in.
		{"control", "systemd", restart},
		{"service class", "service", ""},
		{"lsb class", "lsb", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/etc/init.d/vip": debianScript("exit 1\n"),
				"vip.service":     idleService + "ExecStartPre=" + addAddressCommand + "\nExecStopPost=-" + deleteAddressCommand + "\n" + restart,
				"/etc/systemd/system/vip.service.d/override.conf": tc.override,
			})
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 "+tc.class+":vip meta resource-stickiness=1000 op monitor interval=60s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.crmConfigure(node, "location better r0 200: node2")
			c.awaitIdle()
			c.run(node, "sh", "-c", "systemctl kill -s KILL vip; sleep 0.5; crm_resource --refresh -r r0")
			isActiveOn := func(n *lab.Node) bool { return c.try(n, "systemctl", "is-active", "vip").Err() == nil }
			lab.For(t, 8*time.Second, "the service is active on at most one node", func() error {
				if isActiveOn(c.Node(2)) && isActiveOn(node) {
					return errors.New("the service is active on both nodes")
				}
				return nil
			})
		})
	}
}

// This test checks that a systemd target does not move to another node while one of its file systems is still
// mounted. The mount unit is tied to the target with PartOf=, and the file system is busy when the cluster stops
// the target.
func TestBusyMountPreventsSystemdTargetFromMoving(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, unit string }{{"control", "srv-data.mount"}, {"target", "app.target"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=srv-data.mount\n",
				"srv-data.mount": "[Unit]\nPartOf=app.target\n[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
			})
			c.startGroupOnNode1("systemd:" + tc.unit)
			c.occupyDataMount(c.Node(1))
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			if len(c.Fence().Records()) == 0 && c.try(c.Node(1), "mountpoint", "/srv/data").Err() == nil {
				t.Error("the file system is mounted on both nodes")
			}
		})
	}
}
