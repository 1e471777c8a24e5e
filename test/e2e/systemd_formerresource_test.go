// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// awaitMonitors waits until the cluster has no pending actions. Tests call it after maintenance mode has ended, to wait
// until all monitors have resumed.
func (c *cluster) awaitMonitors() {
	c.t.Helper()
	c.run(c.Node(1), "crm_resource", "--wait", "--timeout=60s")
	c.awaitIdle()
}

// handOverToApp returns a cluster in which the resource r0 manages app.service, and a second unit is tied to
// app.service. The second unit is already running when the function ties the two units together. To tie them, the
// function turns on maintenance mode and replaces the unit's file with /root/part. If isResource is true, the second
// unit is at first a separate resource. The function deletes that resource without stopping it.
func handOverToApp(t *testing.T, unit string, isResource bool, files map[string]string) *cluster {
	t.Helper()
	files["app.service"] = idleService
	files["/root/app"] = "[Unit]\nWants=" + unit + "\nAfter=" + unit + "\n" + idleService
	c := startAppOnNode1(t, "2s", files)
	node := c.Node(1)
	if isResource {
		c.crmConfigure(node, "primitive old systemd:"+unit+"\nlocation home1 old 100: node1")
		c.awaitResourceOn("old", node)
		c.awaitIdle()
	} else {
		c.run(node, "systemctl", "start", unit)
	}
	c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.awaitIdle()
	if isResource {
		c.run(node, "sh", "-ec", forceDelete+"old")
		c.run(node, "crm_resource", "--refresh")
		c.awaitIdle()
	}
	c.onAll("cp /root/part /etc/systemd/system/" + unit + "; cp /root/app " + appFile + "; systemctl daemon-reload")
	c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	c.awaitMonitors()
	c.run(node, "systemctl", "is-active", unit)
	return c
}

// This test checks that the stop of a service fails if a mount that is tied to the service
// with PartOf= is busy. This must hold even if the mount used to be a separate systemd
// resource.
func TestStopFailsIfMountThatWasOnceAResourceIsBusy(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "former resource"} {
		t.Run(title, func(t *testing.T) {
			c := handOverToApp(t, "srv-data.mount", title != "control", map[string]string{
				"srv-data.mount": dataMountWith(""),
				"/root/part":     dataMountWith("PartOf=app.service"),
				"user.service":   "[Service]\nExecStart=/bin/sh -c 'cd /srv/data && exec sleep infinity'\n",
			})
			c.run(c.Node(1), "sh", "-ec", "systemctl start user; sleep 1; "+standbyOfNode1)
			c.awaitResourceOn("r0", c.Node(2))
			c.run(c.Node(2), "mountpoint", "/srv/data")
			if len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), "mountpoint /srv/data") {
				t.Errorf("both nodes have the mount, and none was fenced:\n%s", c.run(c.Node(2), "crm_mon", "-1", "-f"))
			}
		})
	}
}

// This test ties a oneshot unit to a resource with PartOf=. If the unit's stop command fails, the cluster must notice
// the failure. This must hold even if that unit used to be a separate resource.
func TestFailedStopOfDeletedSystemdResourceIsNoticed(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "former resource"} {
		t.Run(title, func(t *testing.T) {
			c := handOverToApp(t, "worker.service", title != "control", map[string]string{
				"worker.service": addressUnit("oneshot", "/bin/false"),
				"/root/part":     partOfApp + addressUnit("oneshot", "/bin/false"),
			})
			c.run(c.Node(1), "sh", "-ec", standbyOfNode1)
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that the cluster notices the failed stop command of a oneshot unit that
// used to be a separate resource. In maintenance mode, an administrator deletes the resource
// "old", and ties its unit to the resource r0 with PartOf=. The cases vary the circumstances
// of the deletion. For example, the unit is first stopped by hand, or the resource's ID is
// reused.
func TestFailedStopOfUnitThatWasOnceAResourceIsNoticed(t *testing.T) {
	t.Parallel()
	const (
		remove  = forceDelete + "old; crm_resource --refresh"
		byHand  = "systemctl stop worker; crm_resource --refresh; crm_resource --wait; " + remove
		reuseID = "crm configure primitive old ocf:pacemaker:Dummy; crm_resource --wait; "
		restart = "systemctl restart quorate-lrmd; " +
			`timeout 30 sh -c 'until journalctl -u quorate-crmd | grep -q "the executor restarted"; do sleep 0.1; done'`
	)
	for _, tc := range []struct{ name, agent, during, afterward string }{
		{"restart", "worker", remove, restart},
		{"alias", "helper", remove, "true"},
		{"stopped by hand", "worker", byHand, "true"},
		{"reused ID", "worker", remove, reuseID + restart},
	} {
		t.Run(tc.name, func(t *testing.T) {
			// The stop command works until the file /run/broken exists.
			worker := addressUnit("oneshot", "/bin/sh -c '[ ! -e /run/broken ] && "+strings.TrimPrefix(deleteAddressCommand, "-")+"'")
			c := startAppOnNode1(t, "2s", map[string]string{
				"app.service":    idleService,
				"worker.service": worker,
				"/root/app":      "[Unit]\nWants=worker.service\nAfter=worker.service\n" + idleService,
				"/root/part":     partOfApp + worker,
			})
			node := c.Node(1)
			c.onAll("ln -s worker.service /etc/systemd/system/helper.service; systemctl daemon-reload")
			c.crmConfigure(node, "primitive old systemd:"+tc.agent+" op monitor interval=2s\nlocation home1 old 100: node1")
			c.awaitResourceOn("old", node)
			c.awaitIdle()
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
			c.awaitIdle()
			c.run(node, "sh", "-ec", tc.during)
			c.awaitIdle()
			c.onAll("cp /root/part /etc/systemd/system/worker.service; cp /root/app " + appFile + "; systemctl daemon-reload")
			c.run(node, "systemctl", "start", "worker")
			c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			c.awaitIdle()
			c.run(node, "sh", "-ec", tc.afterward)
			c.awaitMonitors()
			c.run(node, "systemctl", "is-active", "worker")
			c.run(node, "sh", "-ec", "touch /run/broken; "+standbyOfNode1)
			c.checkAddressMovesToNode2()
		})
	}
}

// This test checks that a probe does not report a crashed service as stopped while a worker
// unit is still running. The worker is tied to the service with PartOf=. It used to be a
// separate resource, which an administrator stopped by hand and then deleted.
func TestProbeFindsWorkerThatWasOnceAResource(t *testing.T) {
	t.Parallel()
	worker := addressUnit("oneshot", deleteAddressCommand)
	c := startAppOnNode1(t, "2s", map[string]string{
		"app.service":    idleService,
		"worker.service": worker,
		"/root/app":      "[Unit]\nWants=worker.service\nAfter=worker.service\n" + idleService,
		"/root/part":     partOfApp + worker,
	})
	node := c.Node(1)
	setMaintenance := func(value string) {
		c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", value)
		c.awaitMonitors()
	}
	c.crmConfigure(node, "primitive old systemd:worker op monitor interval=2s\nlocation home1 old 100: node1")
	c.awaitResourceOn("old", node)
	setMaintenance("true")
	c.run(node, "sh", "-ec", "systemctl stop worker; crm_resource --refresh; crm_resource --wait; crm -F configure delete old; crm_resource --refresh")
	c.onAll("cp /root/part /etc/systemd/system/worker.service; cp /root/app " + appFile + "; systemctl daemon-reload")
	c.run(node, "systemctl", "start", "worker")
	setMaintenance("false")
	setMaintenance("true")
	c.run(node, "sh", "-ec", crashApp)
	c.run(node, "sh", "-ec", standbyOfNode1+"crm_resource --refresh -r r0")
	c.awaitMonitors()
	c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	c.checkAddressMovesToNode2()
}
