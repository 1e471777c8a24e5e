// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

const partOfApp = "[Unit]\nPartOf=app.service\n"

// This test ties a oneshot unit to a resource's unit. If the oneshot unit fails to stop, the stop of the resource must
// fail too. The tied unit holds the floating IP address. The node must be fenced if that address might still be
// configured, and must not be fenced otherwise.
func TestStopFailsIfOneshotWorkerMightStillBeActive(t *testing.T) {
	t.Parallel()
	const (
		worker   = "[Unit]\nBindsTo=app.service\nAfter=app.service\n"
		reload   = "; systemctl daemon-reload; "
		leftover = "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep 1000 &'\nTimeoutStopSec=2\n"
	)
	working, failing := addressUnit("oneshot", deleteAddressCommand), addressUnit("oneshot", "/bin/false")
	for _, tc := range []struct {
		name, unit, command string
		wantFencing         bool
	}{
		{"working command", partOfApp + working, standbyOfNode1, false},
		{"harmless failure", partOfApp + working + "ExecStop=-/bin/false\n", standbyOfNode1, false},
		{"killed leftover process", partOfApp + working + leftover, standbyOfNode1, false},
		{"failing command", partOfApp + failing, standbyOfNode1, true},
		{"failing command of a worker", worker + failing, standbyOfNode1, true},
		{"failing command after a crash", worker + failing, crashApp, true},
		{"failing command before the stop", partOfApp + failing, "systemctl stop worker; " + standbyOfNode1, true},
		{"removed file", partOfApp + working, "rm " + workerFile + reload + standbyOfNode1, true},
		{"masked", partOfApp + working, "ln -sf /dev/null " + workerFile + reload + standbyOfNode1, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": tc.unit,
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.checkAddressMovesToNode2()
			if fenced := len(c.Fence().Records()) > 0; fenced != tc.wantFencing {
				t.Errorf("fenced = %v, want %v", fenced, tc.wantFencing)
			}
		})
	}
}

// This test checks that a probe notices when a worker unit's stop command has failed. The worker is tied to a
// resource's unit with PartOf=. The command fails when an administrator stops the resource's unit by hand in
// maintenance mode.
func TestProbeNoticesFailedStopCommandOfWorker(t *testing.T) {
	t.Parallel()
	c := startAppOnNode1(t, "2s", map[string]string{
		"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
		"worker.service": "[Unit]\nPartOf=app.service\nAfter=app.service\n" + addressUnit("oneshot", "/bin/false"),
	})
	c.run(c.Node(1), "sh", "-ec", "crm -w configure property maintenance-mode=true; systemctl stop app; crm -w resource refresh r0; "+
		standbyOfNode1+"crm_attribute -n maintenance-mode -v false")
	c.checkAddressMovesToNode2()
}

// This test checks that the cluster notices the failed stop command of a worker unit after the
// resource's own start has failed. The worker is tied to the resource's unit with PartOf=. It
// has started successfully, and holds the floating IP address.
func TestFailedStopOfWorkerIsNoticedAfterFailedStart(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, stop string }{
		{"control", deleteAddressCommand},
		{"failing", "/bin/false"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\nAfter=worker.service\n" + idleService + "ExecStartPre=/usr/bin/test ! -e /run/broken\n",
				"worker.service": partOfApp + addressUnit("oneshot", tc.stop),
			})
			c.run(c.Node(1), "touch", "/run/broken")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=2s\nlocation home r0 100: node1")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that the cluster notices when a worker unit's stop command fails, even if no monitor ever saw the
// worker running. The worker starts after the resource's daemon, and its start takes three seconds. The daemon then
// crashes before the next monitor, which makes systemd stop the worker.
func TestStopFailureOfUnmonitoredWorkerIsDetected(t *testing.T) {
	t.Parallel()
	const await = "until systemctl -q is-active worker; do sleep 0.2; done; "
	for _, tc := range []struct{ name, command string }{
		{"control", await + "crm -w resource refresh r0; " + crashApp},
		{"unseen", await + crashApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "20s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": "[Unit]\nBindsTo=app.service\nAfter=app.service\n" + addressUnit("oneshot", "/bin/false") + "ExecStartPre=/bin/sleep 3\n",
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.awaitResourceOn("r0", c.Node(2))
			c.run(c.Node(2), "sh", "-ec", await)
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that lrmd remembers the successful stop of a worker unit when systemd
// re-executes itself. The worker is tied to the resource's unit with PartOf=. systemd had to
// kill a leftover process during that stop, and therefore marks the worker as failed. Several
// monitors run before the re-execution. The resource must then move without fencing.
func TestSystemdReexecDoesNotMakeAStoppedWorkerCountAsFailed(t *testing.T) {
	t.Parallel()
	const leftover = "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep 1000 &'\nTimeoutStopSec=2\n"
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"reexec", "systemctl daemon-reexec; sleep 2; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": partOfApp + addressUnit("oneshot", deleteAddressCommand) + leftover,
			})
			c.run(c.Node(1), "sh", "-ec", "systemctl stop worker; sleep 5; "+tc.command+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}
