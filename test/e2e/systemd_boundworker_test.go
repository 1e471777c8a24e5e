// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that the failed stop command of a worker is noticed after the start of the resource has failed.
// The worker starts first and holds the floating IP address. Because of BindsTo=, systemd stops the worker as soon as
// the start of the resource's unit fails, which is before lrmd looks at the unit again.
func TestFailedStopOfBoundWorkerIsNoticedAfterFailedStart(t *testing.T) {
	for _, tc := range []struct{ name, tie, stop string }{
		{"control with a working command", "BindsTo", deleteAddressCommand},
		{"control with a part", "PartOf", "/bin/false"},
		{"failing command of a worker", "BindsTo", "/bin/false"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\nAfter=worker.service\n" + idleService + "ExecStartPre=/usr/bin/test ! -e /run/broken\n",
				"worker.service": "[Unit]\n" + tc.tie + "=app.service\n" + addressUnit("oneshot", tc.stop),
			})
			c.run(c.Node(1), "touch", "/run/broken")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=2s\nlocation home r0 100: node1")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that an earlier, successful stop of a part does not get a node fenced. systemd has killed a leftover
// process in that stop, and so still marks the part as failed. The next start of the resource times out while the
// part's start job is waiting, so the part has never run again. In between, systemd re-executes itself.
func TestPartThatNeverStartedAgainCausesNoFencing(t *testing.T) {
	const leftover = "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep 1000 &'\nTimeoutStopSec=2\n"
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"reexec", "systemctl daemon-reexec; sleep 2; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService + "ExecStartPre=/bin/sh -c 'test ! -e /run/slow || exec sleep 60'\n",
				"worker.service": partOfApp + "After=app.service\n" + addressUnit("oneshot", deleteAddressCommand) + leftover,
			})
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=2s op start timeout=6s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "sh", "-ec", "crm -w resource stop r0; sleep 2; "+tc.command+"touch /run/slow; crm resource start r0")
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}
