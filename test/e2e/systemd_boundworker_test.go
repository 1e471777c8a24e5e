// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that the cluster notices when a worker unit's stop command fails after a failed start of the
// resource. The worker starts before the resource's unit, and holds the floating IP address. The worker has BindsTo= on
// the resource's unit, so systemd stops the worker as soon as that unit fails to start. This happens before lrmd checks
// the unit again.
func TestFailedStopOfWorkerWithBindsToIsNoticed(t *testing.T) {
	t.Parallel()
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

// This test checks that a node is not fenced because of an outdated "failed" state of a worker
// unit. The worker is tied to the resource's unit with PartOf=. It has stopped successfully,
// but systemd marks it as failed because systemd had to kill a leftover process. systemd then
// re-executes itself. The next start of the resource times out while the worker's start job is
// still queued, so the worker never runs again and keeps its old state.
func TestStaleFailedStateOfWorkerCausesNoFencing(t *testing.T) {
	t.Parallel()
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
