// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// umbrellaService is the [Service] section of an umbrella unit, which is a unit that does nothing itself. Other units,
// called its parts, do the work. The umbrella unit starts its parts, and they are tied to it, for example with PartOf=.
const umbrellaService = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n"

// expectEvents checks the words that the units have appended to the shared event file.
func (c *cluster) expectEvents(want string) {
	c.t.Helper()
	events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
	c.must(err)
	if got := strings.Join(strings.Fields(string(events)), " "); got != want {
		c.t.Errorf("the events are %q, want %q", got, want)
	}
}

// This test checks that the cluster does not ignore the failed stop of an init script. The script ran a short-lived
// background process earlier. The start action adds the floating IP address and runs a helper process for two seconds,
// as if to announce the address. If the executor mistook the helper for the service's daemon, it would wrongly conclude
// that the service had stopped when the helper exited.
func TestBackgroundProcessDoesNotHideFailedStopOfScript(t *testing.T) {
	t.Parallel()
	for name, helper := range map[string]string{"foreground": "sleep 2", "background": "sleep 2 &"} {
		t.Run(name, func(t *testing.T) {
			script := "#!/bin/sh\n[ $1 = start ] || exit 1\n" + addAddressCommand + "\n" + helper + "\n"
			moveAddressUnit(t, map[string]string{"/etc/init.d/vip": script}, "sleep 3")
		})
	}
}

// This test checks that the cluster stops the parts of a crashed service before the resource moves. The parts are the
// units that are tied to the service with PartOf=. systemd leaves the parts running when the service's daemon crashes.
// A probe must therefore not report the service as stopped. After such a report, the cluster would not run a stop
// action, and the parts would keep running.
func TestProbeDetectsRunningPartOfCrashedUnit(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{
		"no probe":         "true",
		"refresh":          "crm_resource --refresh -r r0",
		"executor restart": "systemctl restart quorate-lrmd",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"vip.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": "[Unit]\nPartOf=vip.service\nBefore=vip.service\n" + addressUnit("oneshot", deleteAddressCommand),
			})
			c.startGroupOnNode1("systemd:vip")
			c.run(c.Node(1), "sh", "-ec", "systemctl kill -s KILL vip; "+command)
			c.awaitLine(c.Node(1), "crm_mon -1", "Failed Resource Actions")
			c.run(c.Node(1), "crm_standby", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			if state := c.try(c.Node(1), "systemctl", "is-active", "worker").Stdout; strings.TrimSpace(state) != "inactive" {
				t.Errorf("the part on node1 is %s", state)
			}
		})
	}
}

// This test checks the start of an umbrella unit, which does nothing itself and only starts other units (see
// umbrellaService). The start must not complete until those other units have started. The umbrella unit suite.service
// starts db.service. The resource app.service is ordered after suite.service, so it must not start before db.service.
func TestStartWaitsForPartsOfUnit(t *testing.T) {
	t.Parallel()
	for _, order := range []string{"Before", "After"} {
		t.Run(order, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"suite.service": "[Unit]\nWants=db.service\n" + umbrellaService,
				"db.service": "[Unit]\nPartOf=suite.service\n" + order + "=suite.service\n" + idleService +
					"ExecStartPre=/bin/sh -c 'sleep 4; echo db >>/run/lab/events'\n",
				"app.service": idleService + "ExecStartPre=/bin/sh -c 'echo app >>/run/lab/events'\n",
			})
			c.startGroupOnNode1("systemd:suite", "systemd:app")
			c.expectEvents("db app")
		})
	}
}

// This test checks that the status shows a failure when the only daemon of a resource is
// killed. The daemon runs either in the resource's own unit or in a second unit that is tied
// to it.
func TestKilledDaemonIsReportedAsResourceFailure(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"plain.service": idleService,
		// These two units depend on each other in the same way as Debian's postgresql.service and
		// postgresql@.service.
		"suite.service": "[Unit]\nWants=db.service\n" + umbrellaService,
		"db.service":    "[Unit]\nPartOf=suite.service\nBefore=suite.service\n" + idleService,
	}
	for _, tc := range []struct{ name, agent, worker string }{
		{"plain unit", "systemd:plain", "plain"},
		{"part", "systemd:suite", "db"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.crmConfigure(c.Node(1), "primitive r0 "+tc.agent+" op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "systemctl", "kill", "-s", "KILL", tc.worker)
			c.awaitLine(c.Node(1), "crm_mon -1", "Failed Resource Actions")
		})
	}
}

// This test checks that the stop of a resource waits for a worker unit that the resource starts through a systemd
// target. systemd stops the worker together with the resource's unit, but the worker needs 6 s to release the
// floating IP address.
func TestStopWaitsForWorkersOfSystemdTarget(t *testing.T) {
	t.Parallel()
	worker := addressUnit("oneshot", "/bin/sh -c 'sleep 6; "+deleteAddressCommand+"'")
	for _, tc := range []struct{ name, target, worker string }{
		{"part", "PartOf=vip.service", "PartOf=workers.target"},
		{"bound target", "BindsTo=vip.service", "PartOf=workers.target"},
		{"unneeded", "PartOf=vip.service", "StopWhenUnneeded=yes"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			moveAddressUnit(t, map[string]string{
				"vip.service":    "[Unit]\nWants=workers.target\n" + umbrellaService,
				"workers.target": "[Unit]\nWants=worker.service\n" + tc.target + "\n",
				"worker.service": "[Unit]\n" + tc.worker + "\n" + worker,
			}, "true")
		})
	}
}

// orderedStopUnits holds units for tests of the stop order. The units app.service and db.service record their
// stops in the shared event file. The stop of app.service is slow, so db.service finishes stopping first unless it
// is made to wait.
var orderedStopUnits = map[string]string{
	"app.service":   idleService + "ExecStop=/bin/sh -c 'sleep 3; echo app >>/run/lab/events'\n",
	"db.service":    idleService + "ExecStop=/bin/sh -c 'echo db >>/run/lab/events'\n",
	"early.service": idleService,
	"late.service":  "[Unit]\nAfter=multi-user.target\n" + idleService,
}

// lateUnitRuns lists the systemd unit for each subtest. The first subtest is the control case, and uses early.service.
// The other subtests use late.service, which is ordered after multi-user.target and could create an ordering cycle.
// systemd breaks such a cycle by dropping an arbitrary job, so the outcome can vary. The list therefore has
// late.service several times.
var lateUnitRuns = []string{"early", "late", "late", "late", "late"}

// This test checks that a mount resource stops without fencing at poweroff, even if a second resource has a unit
// with After=multi-user.target. That setting orders the unit after the cluster's own units.
func TestMountStopsAtPoweroffDespiteUnitOrderedAfterMultiUserTarget(t *testing.T) {
	t.Parallel()
	for _, unit := range lateUnitRuns {
		t.Run(unit, func(t *testing.T) {
			files := maps.Clone(orderedStopUnits)
			files["srv-data.mount"] = "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n"
			c := clusterWithUnits(t, files)
			c.run(c.Node(1), "systemctl", "enable", "quorate.target", "pacemaker")
			c.startGroupOnNode1("systemd:srv-data.mount", "systemd:"+unit)
			c.leaveWithoutFencing("systemctl poweroff", "r1")
		})
	}
}

// This test checks that resources stop in the configured order at poweroff, even if an unrelated resource has a
// unit with After=multi-user.target. That setting orders the unit after the cluster's own units.
func TestResourcesStopInOrderDespiteUnitOrderedAfterMultiUserTarget(t *testing.T) {
	t.Parallel()
	for _, unit := range lateUnitRuns {
		t.Run(unit, func(t *testing.T) {
			c := clusterWithUnits(t, orderedStopUnits)
			c.run(c.Node(1), "systemctl", "enable", "quorate.target", "pacemaker")
			c.startGroupOnNode1("systemd:db", "systemd:app")
			c.crmConfigure(c.Node(1), "primitive other systemd:"+unit+"\nlocation other-home other 200: node1")
			c.awaitResourceOn("other", c.Node(1))
			c.leaveWithoutFencing("systemctl poweroff", "r1")
			c.expectEvents("app db")
		})
	}
}

// This test checks that resources stop in the configured order at poweroff, even if a cluster daemon failed once
// while the stack was starting. systemd restarts that daemon, and the node then joins the cluster and runs
// resources as usual.
func TestUnitsStopInOrderDespiteEarlierDaemonFailure(t *testing.T) {
	t.Parallel()
	const failOnce = "mkdir -p /run/systemd/system/quorate-pengined.service.d; " +
		"printf '[Service]\\nExecStartPre=+/bin/sh -c \"! mkdir /run/failed-once\"\\n' " +
		">/run/systemd/system/quorate-pengined.service.d/fault.conf; systemctl daemon-reload"
	for name, fault := range map[string]string{"clean start": "true", "one failure": failOnce} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, orderedStopUnits)
			c.run(c.Node(1), "sh", "-ec", "systemctl stop pacemaker; "+fault)
			c.try(c.Node(1), "systemctl", "start", "pacemaker")
			c.awaitOnline(c.members()...)
			c.startGroupOnNode1("systemd:db", "systemd:app")
			c.leaveWithoutFencing("systemctl poweroff", "r1")
			c.expectEvents("app db")
		})
	}
}

// This test checks that a resource can finish starting while the cluster stack is being stopped. The test stops
// the stack while the resource's unit is waiting 4 s for a prerequisite. If systemd delayed the unit's start until
// the stack had stopped, the start would time out.
func TestResourceCanFinishStartingDuringStackShutdown(t *testing.T) {
	t.Parallel()
	for name, pause := range map[string]string{"after the start": "6", "during the start": "0"} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"setup.service": "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'touch /run/began; sleep 4'\n",
				"db.service":    "[Unit]\nWants=setup.service\nAfter=setup.service\n" + idleService,
			})
			c.crmConfigure(c.Node(1), "primitive r0 systemd:db op start timeout=25s\nlocation home r0 100: node1")
			c.run(c.Node(1), "sh", "-c", "until [ -e /run/began ]; do sleep 0.1; done; sleep "+pause)
			c.run(c.Node(1), "systemctl", "stop", "pacemaker")
			if log := c.run(c.Node(1), "journalctl", "-u", "quorate-crmd"); strings.Contains(log, "did not complete start") {
				t.Errorf("the start has timed out:\n%s", log)
			}
		})
	}
}

// This test checks that a healthy service does not fail when systemd re-executes itself, as systemd does after a
// package upgrade.
func TestServiceStaysHealthyWhenSystemdReexecutes(t *testing.T) {
	t.Parallel()
	for _, class := range []string{"systemd", "service"} {
		t.Run(class, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": redirectingScript, "db.service": idleService})
			c.crmConfigure(c.Node(1), "primitive r0 "+class+":db op monitor interval=200ms\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			for range 12 {
				c.try(c.Node(1), "systemctl", "daemon-reexec")
				time.Sleep(700 * time.Millisecond) // Wait, so that each fault hits a different phase of a monitor.
			}
			c.awaitIdle()
			if status := c.run(c.Node(2), "crm_mon", "-1"); strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("a healthy service has failed:\n%s", status)
			}
		})
	}
}

// This test checks that the cluster reports a failure if a daemon with Restart=always crashes a second after each
// start. The cluster normally overrides Restart= with a drop-in file, but the override has no effect in two cases.
// In the first case, "systemctl edit" has saved Restart=always in override.conf, which takes precedence over the
// cluster's file. In the second case, the unit was already running when the cluster probed it, so the cluster
// never wrote its file.
func TestCrashLoopIsNoticed(t *testing.T) {
	t.Parallel()
	const (
		daemon  = "[Service]\nExecStart=/bin/sh -c 'sleep 1; while [ ! -e /run/broken ]; do sleep 0.1; done; exit 1'\n"
		restart = "[Service]\nRestart=always\nRestartSec=3\n"
	)
	const override = "mkdir /etc/systemd/system/db.service.d; printf '" + restart +
		"' >/etc/systemd/system/db.service.d/override.conf; systemctl daemon-reload"
	for name, command := range map[string]string{"started": "true", "found": "systemctl start db", "override": override} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"db.service": daemon + restart})
			c.run(c.Node(1), "sh", "-ec", command)
			c.crmConfigure(c.Node(1), "primitive r0 systemd:db op monitor interval=2s meta migration-threshold=1\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "touch", "/run/broken")
			c.awaitLine(c.Node(1), "crm_mon -1", "Failed Resource Actions")
		})
	}
}
