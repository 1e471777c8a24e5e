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

// This test checks that the stop of an umbrella unit (see umbrellaService) does not succeed while its daemon is still
// running. The daemon runs in a separate unit that is tied to the umbrella unit. It needs nine seconds to release the
// floating IP address, but systemd reports the stop as done before the address is released.
func TestStopWaitsForSlowDaemonOfUmbrellaUnit(t *testing.T) {
	t.Parallel()
	const (
		scope  = "systemd-run --scope --quiet"
		noKill = "SendSIGKILL=no\nTimeoutStopSec=1\n"
		noWait = "KillMode=none\nExecStop=/bin/kill $MAINPID\n"
	)
	for _, tc := range []struct{ name, tie, launcher, settings string }{
		{"PartOf control", "PartOf", "", noKill},
		{"BindsTo", "BindsTo", "", noKill},
		{"same scope control", "PartOf", "", noWait},
		{"another scope", "PartOf", scope, noWait},
	} {
		t.Run(tc.name, func(t *testing.T) {
			// The test needs vipd.service to be running. If vipd.service is tied to the resource with BindsTo=, the
			// resource's start can finish first. The command "systemctl start vipd" therefore serves to wait until
			// vipd.service has started.
			fenced := moveAddressUnit(t, map[string]string{
				"/usr/local/bin/vipd": "#!/bin/sh\ntrap \"trap '' TERM; sleep 9; " + deleteAddressCommand + "; exit 0\" TERM\n" +
					addAddressCommand + "\necho $$ >/run/vipd.pid\nwhile :; do sleep 0.2; done\n",
				"/usr/local/bin/vipctl": "#!/bin/sh\n" + tc.launcher + " sh -c 'vipd &' </dev/null >/dev/null 2>&1 &\n" +
					"until [ -s /run/vipd.pid ]; do sleep 0.1; done\nsleep 0.3\n",
				"vip.service": "[Unit]\nWants=vipd.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
				"vipd.service": "[Unit]\n" + tc.tie + "=vip.service\n" +
					"[Service]\nType=forking\nPIDFile=/run/vipd.pid\nExecStart=/usr/local/bin/vipctl\n" + tc.settings,
			}, `systemctl start vipd && [ "$(systemctl show --value -p MainPID vipd)" = "$(cat /run/vipd.pid)" ]`)
			t.Log("fenced:", fenced)
		})
	}
}

// This test checks that a monitor reports a failure when the only daemon of a systemd target is killed. In each
// test case, the daemon is tied to the target only indirectly.
func TestMonitorDetectsCrashOfDaemonTiedIndirectlyToSystemdTarget(t *testing.T) {
	t.Parallel()
	const daemon = "[Service]\nExecStart=/bin/sh -c 'echo $$$$ >/run/db.pid; exec sleep infinity'\n"
	nested := func(tie string) map[string]string {
		return map[string]string{
			"app.target": "[Unit]\nWants=db.target\n",
			"db.target":  "[Unit]\nWants=db.service\n" + tie + "=app.target\n",
			"db.service": "[Unit]\n" + tie + "=db.target\n" + daemon,
		}
	}
	for _, tc := range []struct {
		name  string
		files map[string]string
	}{
		{"nested PartOf control", nested("PartOf")},
		{"nested BindsTo", nested("BindsTo")},
		{"StopWhenUnneeded", map[string]string{
			"app.target": "[Unit]\nRequires=db.service\n", "db.service": "[Unit]\nStopWhenUnneeded=yes\n" + daemon,
		}},
		{"supervised part", map[string]string{
			"app.target": "[Unit]\nWants=db.service\n",
			"db.service": "[Unit]\nPartOf=app.target\n[Service]\nType=forking\nPIDFile=/run/db.pid\nExecStart=/usr/local/bin/dbctl\n",
			"/usr/local/bin/dbctl": "#!/bin/sh\nsystemd-run --scope --quiet sh -c 'sleep infinity & echo $! >/run/db.pid; wait' >/dev/null 2>&1 &\n" +
				"until [ -s /run/db.pid ]; do sleep 0.1; done\n",
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, tc.files)
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			c.awaitIdle()
			c.run(node, "sh", "-c", "kill -9 $(cat /run/db.pid)")
			lab.Until(t, 12*time.Second, "a monitor notices the death of the daemon", func() error {
				if status := c.run(node, "crm_mon", "-1", "-f"); !strings.Contains(status, "fail-count") {
					return errors.New(status + c.run(node, "systemctl", "show", "-p", "ActiveState", "db"))
				}
				return nil
			})
		})
	}
}

// This test checks that a oneshot service does not count as failed when a short-lived helper unit exits
// successfully. The service starts the helper unit, and the helper unit depends on the service through Requires=.
// The service does its work in its own start command, so its health does not depend on the helper unit.
func TestOneshotServiceStaysHealthyAfterHelperExits(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie string }{{"control", ""}, {"Requires", "Requires=app.service\n"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":      "[Unit]\nWants=announce.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/app\n",
				"announce.service": "[Unit]\nAfter=app.service\n" + tc.tie + "[Service]\nExecStart=/bin/sleep 1\n",
			})
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:app op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", node)
			lab.For(t, 5*time.Second, "the resource does not fail", func() error {
				if status := c.run(node, "crm_mon", "-1", "-f"); strings.Contains(status, "fail-count") {
					return errors.New(status)
				}
				return nil
			})
		})
	}
}
