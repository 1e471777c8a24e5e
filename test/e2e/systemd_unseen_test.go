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

// This test checks that a stop does not succeed while the main process of a forking service is still running
// outside the unit's cgroup. That happens under "su -" or a container engine. The process holds the floating IP
// address until it exits.
func TestStopWaitsForMainProcessInAnotherScope(t *testing.T) {
	t.Parallel()
	const scope = "systemd-run --scope --quiet"
	for _, tc := range []struct{ name, launcher, settings string }{
		{"no SIGKILL control", "", "SendSIGKILL=no\nTimeoutStopSec=1\n"},
		{"no SIGKILL", scope, "SendSIGKILL=no\nTimeoutStopSec=1\n"},
		{"stop command that does not wait", scope, "KillMode=none\nExecStop=/bin/kill $MAINPID\n"},
		{"failed stop command control", "", "KillMode=none\nExecStop=/bin/false\n"},
		{"failed stop command", scope, "KillMode=none\nExecStop=/bin/false\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			fenced := moveAddressUnit(t, map[string]string{
				"/usr/local/bin/vipd": "#!/bin/sh\ntrap \"trap '' TERM; sleep 9; " + deleteAddressCommand + "; exit 0\" TERM\n" +
					addAddressCommand + "\necho $$ >/run/vipd.pid\nwhile :; do sleep 0.2; done\n",
				"/usr/local/bin/vipctl": "#!/bin/sh\n" + tc.launcher + " sh -c 'vipd &' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/vipd.pid ]; do sleep 0.1; done\nsleep 0.3\n",
				"vip.service": "[Service]\nType=forking\nPIDFile=/run/vipd.pid\nExecStart=/usr/local/bin/vipctl\n" + tc.settings,
			}, `[ "$(systemctl show --value -p MainPID vip)" = "$(cat /run/vipd.pid)" ]`)
			t.Log("fenced:", fenced)
		})
	}
}

// This test checks that a worker unit is stopped before its resource moves, even if the resource's own daemon has
// crashed. The crash happens in maintenance mode, and systemd leaves the worker running. Only a stop of the
// resource would end the worker, so a probe must not report the resource as stopped.
func TestProbeDetectsRunningWorkerOfCrashedUnit(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, class, tie string }{
		{"control", "systemd", "PartOf"},
		{"control without a probe", "systemd", "Requires"},
		{"Requires", "systemd", "Requires"},
		{"service class", "service", "PartOf"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"/etc/init.d/app": debianScript("exit 1\n"),
				"app.service":     "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service":  "[Unit]\nAfter=app.service\n" + tc.tie + "=app.service\n" + addressUnit("oneshot", deleteAddressCommand),
			})
			node := c.Node(1)
			c.startGroupOnNode1(tc.class + ":app")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			c.run(node, "systemctl", "kill", "-s", "KILL", "app")
			if tc.name != "control without a probe" {
				c.run(node, "crm_resource", "--refresh", "-r", "r0")
			}
			c.awaitIdle()
			c.run(node, "crm_standby", "-N", "node1", "-v", "on")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.awaitResourceOn("r0", c.Node(2))
			if state := c.run(node, "systemctl", "show", "--value", "-p", "ActiveState", "worker"); strings.TrimSpace(state) == "active" {
				t.Error("the worker is still active on node1")
			}
		})
	}
}

// This test checks that a monitor reports a failure when the only daemon of a resource is killed. The daemon
// either belongs to a unit that is tied to a systemd target, or runs under a supervisor process.
func TestMonitorFailsWhenTheOnlyDaemonOfAResourceDies(t *testing.T) {
	t.Parallel()
	const daemon = "[Service]\nExecStart=/bin/sh -c 'echo $$$$ >/run/db.pid; exec sleep infinity'\n"
	target := func(tie string) map[string]string {
		return map[string]string{"app.target": "[Unit]\nWants=db.service\n", "db.service": "[Unit]\n" + tie + "\n" + daemon}
	}
	supervised := func(launcher string) map[string]string {
		return map[string]string{
			"app.service": "[Service]\nType=forking\nPIDFile=/run/db.pid\nExecStart=/usr/local/bin/dbctl\n",
			"/usr/local/bin/dbctl": "#!/bin/sh\n" + launcher + " sh -c 'sleep infinity & echo $! >/run/db.pid; wait' >/dev/null 2>&1 &\n" +
				"until [ -s /run/db.pid ]; do sleep 0.1; done\n",
		}
	}
	for _, tc := range []struct {
		name, unit string
		files      map[string]string
	}{
		{"PartOf control", "app.target", target("PartOf=app.target")},
		{"BindsTo", "app.target", target("BindsTo=app.target")},
		{"supervised control", "app", supervised("")},
		{"supervised", "app", supervised("systemd-run --scope --quiet")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, tc.files)
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:"+tc.unit+" op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.awaitIdle()
			c.run(node, "sh", "-c", "kill -9 $(cat /run/db.pid)")
			lab.Until(t, 15*time.Second, "a monitor notices the death of the daemon", func() error {
				if status := c.run(node, "crm_mon", "-1", "-f"); !strings.Contains(status, "fail-count") {
					return errors.New(status)
				}
				return nil
			})
			t.Log(c.run(node, "crm_mon", "-1"))
			c.awaitIdle()
			c.awaitResourceOn("r0", node)
		})
	}
}
