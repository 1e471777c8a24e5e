// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"slices"
	"testing"
	"time"
)

// This test checks that a node is not fenced, and that its service keeps running, if a cluster
// daemon dies or restarts. The same must hold if journald or dbus restarts.
func TestServiceKeepsRunningWhenDaemonsCrashOrRestart(t *testing.T) {
	t.Parallel()
	const logSomething = "; sleep 1; crm_attribute -n probe -v 1; crm_resource --refresh -r app"
	for _, tc := range []struct{ name, command string }{
		{"control", "systemctl kill --kill-whom=main --signal=KILL quorate-crmd"},
		{"SIGHUP to crmd", "systemctl kill --kill-whom=main --signal=HUP quorate-crmd"},
		{"restart of journald", "systemctl restart systemd-journald" + logSomething},
		{"stop and start of journald", "systemctl stop systemd-journald; systemctl start systemd-journald" + logSomething},
		{"crash of journald", "systemctl kill --signal=KILL systemd-journald" + logSomething},
		{"restart of dbus", "systemctl restart dbus"},
		{"restart of cibd and lrmd", "systemctl restart quorate-cibd quorate-lrmd quorate-pengined quorate-transitiond"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithSlowService(t)
			n := c.otherNode(c.dc())
			c.startUnitOn("app", n)
			before := c.run(n, "systemctl", "show", "-P", "MainPID", "app")
			c.run(n, "sh", "-c", tc.command)
			c.expectNoFencing(8 * time.Second)
			c.awaitOnline(c.members()...)
			if now := c.run(n, "systemctl", "show", "-P", "MainPID", "app"); now != before {
				t.Errorf("the service's PID changed from %q to %q", before, now)
			}
		})
	}
}

// This test checks that the controller keeps running and logging after journald has been stopped and started.
func TestDaemonsSurviveLossOfJournal(t *testing.T) {
	t.Parallel()
	c := clusterWithSlowService(t)
	n := c.otherNode(c.dc())
	before := n.Processes("crmd")
	c.run(n, "sh", "-c", "systemctl stop systemd-journald; systemctl start systemd-journald")
	c.startUnitOn("app", n)
	if now := n.Processes("crmd"); !slices.Equal(now, before) {
		t.Errorf("the controller's PID changed from %v to %v", before, now)
	}
	c.awaitLine(n, "journalctl -u quorate-crmd", "app")
}
