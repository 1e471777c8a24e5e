// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

const (
	workerFile = "/etc/systemd/system/worker.service"
	maskApp    = "ln -sf /dev/null " + appFile + "; systemctl daemon-reload; "
)

// This test checks that a running worker unit still stops together with its service after the
// worker's unit file has been removed or masked. That file contained the PartOf= line that
// tied the worker to the service.
func TestWorkerStopsDespiteItsRemovedUnitFile(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"control", ""},
		{"removed", "rm " + workerFile + "; "},
		{"masked", "ln -sf /dev/null " + workerFile + "; "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
				"worker.service": "[Unit]\nPartOf=app.service\n" + idleService,
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+"systemctl daemon-reload; "+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}

// This test stops a masked service while systemd is already stopping the service's worker unit. The stop must succeed.
// The worker is tied to the service with PartOf=. The worker takes two seconds to stop. It has RefuseManualStop=yes, so
// it cannot be stopped directly.
func TestMaskedUnitWaitsForItsWorkerToStop(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, setting, command string }{
		{"control with an intact file", "RefuseManualStop=yes\n", ""},
		{"control with an ordinary part", "", maskApp},
		{"masked", "RefuseManualStop=yes\n", maskApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.service\n" + idleService,
				"worker.service": "[Unit]\nPartOf=app.service\n" + tc.setting + idleService + "ExecStop=/bin/sleep 2\n",
			})
			c.run(c.Node(1), "sh", "-ec", tc.command+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}

// This test checks that a probe on one node does not cause the restart of a healthy resource on another node. The
// resource has moved from node1 to node2. On node1, the daemon's exit status has left the unit in the state "failed".
// An idle timer is still active there, and is tied to the unit with PartOf=. A refresh must not restart the resource on
// node2.
func TestIdleSystemdTimerOnAnotherNodeDoesNotRestartResource(t *testing.T) {
	t.Parallel()
	const move = "crm -w resource move r0 node2; "
	for _, tc := range []struct{ name, command string }{
		{"control", move + "systemctl reset-failed app"},
		{"failed", move},
		{"stopped in maintenance", "crm -w configure property maintenance-mode=true; systemctl stop app; crm -w resource refresh r0; " +
			move + "crm_attribute -n maintenance-mode -v false"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service": "[Service]\nExecStart=/bin/sh -c 'trap \"exit 143\" TERM; sleep infinity & wait'\n",
				"job.timer":   "[Unit]\nDefaultDependencies=no\nPartOf=app.service\n[Timer]\nOnActiveSec=1d\n",
				"job.service": "[Unit]\nRequisite=app.service\nAfter=app.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n",
			})
			c.run(c.Node(1), "sh", "-ec", tc.command)
			c.awaitResourceOn("r0", c.Node(2))
			c.awaitIdle()
			mainPID := func() string {
				return strings.TrimSpace(c.run(c.Node(2), "systemctl", "show", "--value", "-p", "MainPID", "app"))
			}
			before := mainPID()
			c.run(c.Node(1), "sh", "-ec", "systemctl start job.timer; crm -w resource refresh r0")
			c.awaitIdle()
			if after := mainPID(); after != before {
				t.Errorf("the healthy service was restarted (PID %s, then %s):\n%s", before, after, c.run(c.Node(2), "crm_mon", "-1", "-f"))
			}
		})
	}
}

// This test checks that an on-demand worker unit is stopped together with its service, even after the service's unit
// file has been removed. That file listed the worker in PropagatesStopTo=. In one case, the worker first starts after
// the removal. In the other case, a path unit starts the worker again whenever the worker has stopped.
func TestOnDemandWorkerStopsDespiteRemovedServiceFile(t *testing.T) {
	t.Parallel()
	const demand = "touch /run/demand; until systemctl -q is-active worker; do sleep 0.1; done; "
	const probe = "crm -w resource refresh r0; "
	for _, tc := range []struct{ name, command string }{
		{"control", demand + probe},
		{"starts after the removal", removeApp + demand + "rm /run/demand; "},
		{"is triggered again", demand + probe + removeApp},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    "[Unit]\nWants=worker.path\nPropagatesStopTo=worker.path worker.service\n" + idleService,
				"worker.path":    "[Unit]\nDefaultDependencies=no\n[Path]\nPathExists=/run/demand\n",
				"worker.service": idleService,
			})
			c.run(c.Node(2), "touch", "/run/demand")
			c.run(c.Node(1), "sh", "-ec", tc.command+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("worker.service")
		})
	}
}
