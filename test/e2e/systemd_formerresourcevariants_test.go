// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the failed stop command of a oneshot part is noticed after a restart of lrmd, or if the
// deleted resource named its unit by an alias.
// The resource "old" is deleted in maintenance mode, and its unit then becomes a part of the resource r0.
func TestFailedStopOfFormerResourceIsNoticedAfterHandover(t *testing.T) {
	const (
		remove  = "crm -F configure delete old; crm_resource --refresh"
		restart = "systemctl restart quorate-lrmd; sleep 3"
	)
	for _, tc := range []struct{ name, agent, during, afterward string }{
		{"restart", "worker", remove, restart},
		{"alias", "helper", remove, "true"},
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
			c.awaitIdle()
			time.Sleep(4 * time.Second) // Let a monitor see the new part.
			c.run(node, "systemctl", "is-active", "worker")
			c.run(node, "sh", "-ec", "touch /run/broken; "+standbyOfNode1)
			c.checkAddressMovesToNode2()
		})
	}
}
