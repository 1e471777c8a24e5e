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

// umbrellaService does nothing itself. Its parts do the work.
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

// The script adds an address and announces it in the background for two seconds. That helper is not a daemon, so the
// failure of the stop command must still count.
func TestScriptWithBackgroundHelperRunsOnceIfItsStopFails(t *testing.T) {
	for name, helper := range map[string]string{"foreground": "sleep 2", "background": "sleep 2 &"} {
		t.Run(name, func(t *testing.T) {
			script := "#!/bin/sh\n[ $1 = start ] || exit 1\n" + addAddressCommand + "\n" + helper + "\n"
			moveAddressUnit(t, map[string]string{"/etc/init.d/vip": script}, "sleep 3")
		})
	}
}

// systemd does not stop the parts of a service whose daemon crashes. A probe must not report that service as stopped,
// because the cluster would then never stop the parts.
func TestPartOfCrashedUnitRunsOnceAfterProbe(t *testing.T) {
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

// The application is ordered after the suite, so it must not start before the suite's database has started.
func TestStartWaitsForPartsOfUnit(t *testing.T) {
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

// The death of a resource's only daemon must be recovered, or shown in the status.
func TestDeathOfOnlyDaemonIsNoticed(t *testing.T) {
	files := map[string]string{
		"plain.service": idleService,
		// Debian's postgresql.service and postgresql@.service have these relations.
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

// systemd stops these workers together with the resource's unit, so the stop has to wait for them.
func TestStopWaitsForWorkersOfTarget(t *testing.T) {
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

// orderedStopUnits record their stops. The application's stop is slow, so the database stops first unless it waits.
var orderedStopUnits = map[string]string{
	"app.service":   idleService + "ExecStop=/bin/sh -c 'sleep 3; echo app >>/run/lab/events'\n",
	"db.service":    idleService + "ExecStop=/bin/sh -c 'echo db >>/run/lab/events'\n",
	"early.service": idleService,
	"late.service":  "[Unit]\nAfter=multi-user.target\n" + idleService,
}

// lateUnitRuns lists a control and several runs with the late unit, because systemd would break an ordering cycle at
// an arbitrary job.
var lateUnitRuns = []string{"early", "late", "late", "late", "late"}

// A resource whose unit starts after the cluster must not keep a mount unit from stopping at poweroff.
func TestLateUnitCausesNoFencingOfMountAtPoweroff(t *testing.T) {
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

// A resource whose unit starts after the cluster must not change the order in which other resources stop.
func TestLateUnitKeepsOtherUnitsInOrderAtPoweroff(t *testing.T) {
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

// A daemon fails once while the stack starts, and systemd restarts it. The node then joins and runs resources, so a
// later poweroff must stop them in order.
func TestPoweroffKeepsOrderAfterDaemonFailedAtStart(t *testing.T) {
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

// The stack is stopped while the start of a unit waits 4 s for a prerequisite. The start must not wait for the cluster.
func TestStackStopDoesNotBlockQueuedStart(t *testing.T) {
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

// Package upgrades make systemd re-execute itself. That must not make a healthy service fail.
func TestReexecDoesNotFailServiceClass(t *testing.T) {
	for _, class := range []string{"systemd", "service"} {
		t.Run(class, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": redirectingScript, "db.service": idleService})
			c.crmConfigure(c.Node(1), "primitive r0 "+class+":db op monitor interval=200ms\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			for range 12 {
				c.try(c.Node(1), "systemctl", "daemon-reexec")
				time.Sleep(700 * time.Millisecond) // Space the faults out, so that they hit different phases of a monitor.
			}
			c.awaitIdle()
			if status := c.run(c.Node(2), "crm_mon", "-1"); strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("a healthy service has failed:\n%s", status)
			}
		})
	}
}

// The daemon crashes a second after each start. "systemctl edit" saves Restart=always in override.conf, which systemd
// reads after the cluster's drop-in. A unit that a probe has found has no drop-in at all.
func TestCrashLoopIsNoticed(t *testing.T) {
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
