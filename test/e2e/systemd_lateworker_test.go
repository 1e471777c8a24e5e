// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import "testing"

// This test checks that the cluster notices when a worker unit's stop command fails, even if the worker started a few
// seconds later than its resource. The resource is a service, which activates a timer, which in turn starts the worker.
// The worker holds the floating IP address. The service crashes before its next monitor, and systemd stops the worker
// because of BindsTo=.
func TestFailedStopOfWorkerStartedByATimerIsNoticed(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, wants, stop string }{
		{"control with a working command", "worker.timer", deleteAddressCommand},
		{"control with an immediate start", "worker.service", "/bin/false"},
		{"late start and failing command", "worker.timer", "/bin/false"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":    "[Unit]\nWants=" + tc.wants + "\n" + idleService,
				"worker.timer":   "[Unit]\nPartOf=app.service\n[Timer]\nOnActiveSec=3\nAccuracySec=100ms\n",
				"worker.service": "[Unit]\nBindsTo=app.service\nAfter=app.service\n" + addressUnit("oneshot", tc.stop),
			})
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=10s meta migration-threshold=1\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "sh", "-ec", "until systemctl -q is-active worker; do sleep 0.2; done; "+crashApp)
			c.awaitResourceOn("r0", c.Node(2))
			c.run(c.Node(2), "sh", "-ec", "until systemctl -q is-active worker; do sleep 0.2; done")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that the cluster notices when a worker unit's stop command fails. A service starts the worker by
// running systemctl in ExecStartPre=. The service itself then fails to start. No unit file refers to the worker, so
// systemd has not loaded the worker when the service's start begins. In one control case, the service also lists the
// worker in After=, which makes systemd load it.
func TestStopFailureOfScriptStartedWorkerIsDetected(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, order, stop string }{
		{"control with a working command", "", deleteAddressCommand},
		{"control with a loaded worker", "After=worker.service\n", "/bin/false"},
		{"failing command", "", "/bin/false"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service": "[Unit]\n" + tc.order + idleService +
					"ExecStartPre=/usr/bin/systemctl start worker.service\nExecStartPre=/usr/bin/test ! -e /run/broken\n",
				"worker.service": "[Unit]\nBindsTo=app.service\n" + addressUnit("oneshot", tc.stop),
			})
			c.run(c.Node(1), "touch", "/run/broken")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=2s\nlocation home r0 100: node1")
			c.checkAddressMovesToNode2()
			if tc.stop == deleteAddressCommand && len(c.Fence().Records()) > 0 {
				t.Error("a node was fenced, although the worker has stopped")
			}
		})
	}
}
