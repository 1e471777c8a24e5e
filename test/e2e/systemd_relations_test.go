// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"maps"
	"strings"
	"testing"
)

// This test checks that a database keeps running until its dependent application has stopped. Like the unit of a
// lock manager, the database's unit has Requires=corosync.service. The order must hold whether the administrator
// stops pacemaker.service, corosync.service or quorate.target.
func TestUnitThatRequiresCorosyncStopsInOrder(t *testing.T) {
	t.Parallel()
	for _, unit := range []string{"pacemaker", "corosync", "quorate.target"} {
		t.Run(unit, func(t *testing.T) {
			files := maps.Clone(orderedStopUnits)
			files["db.service"] = "[Unit]\nRequires=corosync.service\nAfter=corosync.service\n" + files["db.service"]
			c := clusterWithUnits(t, files)
			c.startGroupOnNode1("systemd:db", "systemd:app")
			c.leaveWithoutFencing("systemctl stop "+unit, "r1")
			c.expectEvents("app db")
		})
	}
}

// This test checks that the status shows a failure when the only daemon of an umbrella unit exits and is not
// restarted at once.
func TestUmbrellaUnitFailsWhenDaemonExits(t *testing.T) {
	t.Parallel()
	const (
		part   = "[Unit]\nPartOf=suite.service\nBefore=suite.service\n"
		daemon = "[Service]\nExecStart=/bin/sh -c 'while [ ! -e /run/broken ]; do sleep 0.1; done; exit 1'\n"
	)
	for _, tc := range []struct{ name, wanted, db, fault string }{
		{"control", "db.service", part + daemon, "touch /run/broken"},
		{"restarting", "db.service", part + daemon + "Restart=on-failure\nRestartSec=5\n", "touch /run/broken"},
		{"terminated", "db.service", part + idleService, "systemctl kill -s TERM db"},
		{"nested", "workers.target", "[Unit]\nPartOf=workers.target\n" + daemon, "touch /run/broken"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			files := map[string]string{"suite.service": "[Unit]\nWants=" + tc.wanted + "\n" + umbrellaService, "db.service": tc.db}
			if tc.wanted == "workers.target" {
				files[tc.wanted] = "[Unit]\nPartOf=suite.service\nWants=db.service\n"
			}
			c := clusterWithUnits(t, files)
			c.crmConfigure(c.Node(1), "primitive r0 systemd:suite op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "sh", "-c", tc.fault)
			c.awaitLine(c.Node(1), "crm_mon -1", "Failed Resource Actions")
		})
	}
}

// This test checks that the start of an umbrella unit succeeds if its daemon is healthy, even though an optional
// helper unit fails or runs for a long time.
func TestUmbrellaUnitStartsDespiteFailedOptionalHelper(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie, helper string }{
		{"control", "PartOf", "/bin/false"},
		{"bound daemon", "BindsTo", "/bin/false"},
		{"long job", "PartOf", "/bin/sleep 600"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"suite.service":  "[Unit]\nWants=db.service warmup.service\n" + umbrellaService,
				"db.service":     "[Unit]\n" + tc.tie + "=suite.service\nAfter=suite.service\n" + idleService,
				"warmup.service": "[Unit]\nPartOf=suite.service\nAfter=db.service\n[Service]\nType=oneshot\nExecStart=" + tc.helper + "\n",
			})
			c.crmConfigure(c.Node(1), "primitive r0 systemd:suite op monitor interval=1s op start timeout=20s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			if status := c.run(c.Node(1), "crm_mon", "-1"); strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("a healthy service has failed:\n%s", status)
			}
		})
	}
}

// This test checks that resources still stop in the configured order at poweroff after the stack has been
// restarted. That order is enforced by hold units (see agents/systemd), which systemd restarts together with the
// stack. The hold units must not block the restart either.
func TestUnitsStopInOrderAfterStackRestart(t *testing.T) {
	t.Parallel()
	for _, maintenance := range []string{"off", "on"} {
		t.Run("maintenance "+maintenance, func(t *testing.T) {
			c := clusterWithUnits(t, orderedStopUnits)
			c.startGroupOnNode1("systemd:db", "systemd:app")
			c.run(c.Node(1), "crm", "-w", "maintenance", maintenance)
			for _, unit := range []string{"pacemaker", "corosync"} {
				c.run(c.Node(1), "systemctl", "restart", unit)
				c.awaitOnline(c.members()...)
				c.awaitResourceOn("r1", c.Node(1))
				c.awaitIdle()
			}
			c.run(c.Node(1), "crm", "-w", "maintenance", "off")
			c.run(c.Node(1), "truncate", "-s", "0", "/run/lab/events")
			c.leaveWithoutFencing("systemctl poweroff", "r1")
			c.expectEvents("app db")
		})
	}
}

// This test checks that the executor warns if a stopped unit might be started again outside the cluster's control. The
// executor stops db.service. However, the running unit report.service lists db.service in Wants=, so a restart of
// report.service would start db.service too.
func TestStopWarnsIfAnotherUnitCanRestartResource(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"db.service":     idleService,
		"report.service": "[Unit]\nWants=db.service\n" + idleService,
	})
	c.startGroupOnNode1("systemd:db")
	c.run(c.Node(1), "systemctl", "start", "report")
	c.leaveWithoutFencing("crm_standby -v on", "r0")
	c.awaitLine(c.Node(1), "journalctl -u quorate-lrmd -o verbose", `another service starts it again.*wanted_by=report\.service`)
}
