// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"testing"
)

// This test checks that the cluster notices the failed stop command of a worker unit, even if
// the cluster did not start the worker's service itself. The service is already running when
// it is configured as a resource, so a probe finds it. The service later starts the worker,
// which holds the floating IP address and has BindsTo= on the service. The service then
// crashes before its next monitor. In the control case, the cluster starts the service.
func TestFailedStopOfWorkerIsNoticedIfServiceWasStartedByHand(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "adopted"} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service": "[Service]\nExecStart=/bin/sh -c 'until [ -e /run/ready ]; do sleep 0.1; done; " +
					"systemctl start worker; exec sleep infinity'\n",
				"worker.service": "[Unit]\nBindsTo=app.service\nAfter=app.service\n" + addressUnit("oneshot", "/bin/false"),
			})
			if title == "adopted" {
				c.run(c.Node(1), "systemctl", "start", "app")
			}
			c.crmConfigure(c.Node(1), "primitive r0 systemd:app op monitor interval=10s meta migration-threshold=1\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(2), "touch", "/run/ready")
			c.run(c.Node(1), "sh", "-ec", "touch /run/ready; until systemctl -q is-active worker; do sleep 0.2; done; "+crashApp)
			c.awaitResourceOn("r0", c.Node(2))
			c.awaitSuccessOn(c.Node(2), "systemctl -q is-active worker")
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that a file system is unmounted when a service stops, even if a Filesystem resource used to manage
// the mount. In maintenance mode, an administrator deletes the Filesystem resource, and adds a mount unit that is tied
// to the service with PartOf=. The mount's unit file is later removed, and the service moves. In the control case, the
// mount was never a resource.
func TestFormerFilesystemResourceStopsWithItsService(t *testing.T) {
	t.Parallel()
	const mountFile = "/etc/systemd/system/srv-data.mount"
	for _, title := range []string{"control", "former resource"} {
		t.Run(title, func(t *testing.T) {
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":     idleService,
				"/root/new.mount": dataMountWith("PartOf=app.service"),
				"/root/new.unit":  "[Unit]\nWants=srv-data.mount\nAfter=srv-data.mount\n" + idleService,
			})
			node := c.Node(1)
			c.onAll("mkdir -p /srv/data")
			if title == "control" {
				c.run(node, "mount", "-t", "tmpfs", "tmpfs", "/srv/data")
			} else {
				c.crmConfigure(node, "primitive fs ocf:heartbeat:Filesystem params device=tmpfs directory=/srv/data fstype=tmpfs\n"+
					"location home1 fs 100: node1")
				c.awaitResourceOn("fs", node)
				c.awaitIdle()
			}
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			if title != "control" {
				c.run(node, "sh", "-ec", forceDelete+"fs")
				c.run(node, "crm_resource", "--refresh")
				c.awaitIdle()
			}
			c.onAll("cp /root/new.mount " + mountFile + "; cp /root/new.unit " + appFile + "; systemctl daemon-reload")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.awaitMonitors()
			c.run(node, "mountpoint", "/srv/data")
			c.run(node, "sh", "-ec", "rm "+mountFile+"; systemctl daemon-reload; "+standbyOfNode1)
			c.checkUnitRunsOnlyOnNode2("srv-data.mount")
		})
	}
}
