// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"testing"
	"time"
)

// handOverToApp makes a running unit a part of the resource r0, in maintenance mode. If isResource is set, the unit is
// first a resource of its own, which is deleted without a stop. The file /root/part replaces the unit's file.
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
		c.run(node, "crm", "-F", "configure", "delete", "old")
		c.run(node, "crm_resource", "--refresh")
		c.awaitIdle()
	}
	c.onAll("cp /root/part /etc/systemd/system/" + unit + "; cp /root/app " + appFile + "; systemctl daemon-reload")
	c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	c.awaitIdle()
	time.Sleep(4 * time.Second) // Let a monitor see the new part.
	c.run(node, "systemctl", "is-active", unit)
	return c
}

// This test checks that a busy mount fails the stop of its unit, even if the mount was once a systemd resource.
func TestBusyMountOfDeletedSystemdResourceFailsStop(t *testing.T) {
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

// This test checks that the failed stop command of a oneshot part is noticed, even if the part was once a resource.
func TestFailedStopOfDeletedSystemdResourceIsNoticed(t *testing.T) {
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
