// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// This test checks that the stop of a service does not fail if a mount starts during that
// stop. The mount is tied to the service with PartOf=, but is also a separate resource. In the
// control case, the mount starts after the stop has finished.
func TestConcurrentMountDoesNotFailServiceStop(t *testing.T) {
	t.Parallel()
	const (
		stopApp    = "primitive r0 systemd:app op monitor interval=2s meta target-role=Stopped\n"
		startGroup = "group g prepare data meta target-role=Started\n"
	)
	for _, tc := range []struct {
		name    string
		commits []string
	}{
		{"one commit", []string{stopApp + startGroup}},
		{"control", []string{stopApp, startGroup}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":     idleService + "ExecStop=/bin/sleep 12\n",
				"prepare.service": idleService + "ExecStartPre=/bin/sleep 2\n",
				"srv-data.mount":  dataMountWith("PartOf=app.service"),
			})
			node := c.Node(1)
			c.crmConfigure(node, "primitive prepare systemd:prepare\nprimitive data systemd:srv-data.mount\n"+
				"group g prepare data meta target-role=Stopped\nlocation home1 g 100: node1")
			c.awaitIdle()
			for _, text := range tc.commits {
				c.crmConfigure(node, text)
				c.try(c.Node(2), "crm_resource", "--wait", "--timeout=40s")
			}
			if len(c.Fence().Records()) > 0 {
				t.Fatalf("a healthy node was fenced:\n%s\n%s", c.run(c.Node(2), "crm_mon", "-1", "-f"),
					node.Journal(t.Context(), "-u", "quorate-lrmd"))
			}
			c.awaitResourceOn("data", node)
		})
	}
}

// This test checks that a systemd target does not count as failed while an administrator has
// stopped its only worker unit by hand. The worker is tied to the target with PartOf=, but is
// also a separate resource, which is in maintenance.
func TestSystemdTargetStaysHealthyIfUnmanagedWorkerIsStopped(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, command string }{
		{"refresh", "crm_resource --refresh -r worker"},
		{"control", "true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=worker.service\n",
				"worker.service": "[Unit]\nPartOf=app.target\n" + idleService,
			})
			node := c.Node(1)
			c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=2s meta migration-threshold=1\n"+
				"primitive worker systemd:worker op monitor interval=2s\norder first r0 worker\n"+
				"location home r0 100: node1\nlocation home1 worker 100: node1")
			c.awaitResourceOn("worker", node)
			c.run(node, "crm_resource", "-r", "worker", "--meta", "-p", "maintenance", "-v", "true")
			c.awaitIdle()
			c.run(node, "sh", "-ec", "systemctl stop worker; "+tc.command)
			c.awaitMonitors()
			// Change the monitor interval, so that the cluster runs a new monitor.
			c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=3s meta migration-threshold=1")
			c.awaitMonitors()
			// Start the worker again, as the administrator would after the maintenance.
			c.run(node, "systemctl", "start", "worker")
			if status := c.run(node, "crm_mon", "-1", "-f"); strings.Contains(status, "is not running any service") {
				t.Errorf("the target failed because of another resource:\n%s", status)
			}
			if c.succeedsOn(node, "systemctl is-active worker") && c.succeedsOn(c.Node(2), "systemctl is-active worker") {
				t.Error("the worker is active on both nodes")
			}
		})
	}
}
