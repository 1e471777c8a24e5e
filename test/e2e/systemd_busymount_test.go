// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const dataMount = "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n"

// startWithBusyMount starts the resource app.target on node1, and keeps /srv/data busy on that node. The argument
// "stop" holds the options of the resource's stop operation.
func (c *cluster) startWithBusyMount(stop string) {
	c.t.Helper()
	node := c.Node(1)
	c.crmConfigure(node, "primitive r0 systemd:app.target op monitor interval=10s op stop "+stop+"\nlocation home r0 100: node1")
	c.awaitResourceOn("r0", node)
	c.awaitIdle()
	c.occupyDataMount(node)
}

// checkMountedOnce fails if both nodes have /srv/data mounted and no node has been fenced.
func (c *cluster) checkMountedOnce() {
	c.t.Helper()
	lab.For(c.t, 3*time.Second, "the file system is mounted on at most one node", func() error {
		const isMounted = "mountpoint /srv/data"
		if c.succeedsOn(c.Node(2), isMounted) && len(c.Fence().Records()) == 0 && c.succeedsOn(c.Node(1), isMounted) {
			return errors.New("the file system is mounted on both nodes")
		}
		return nil
	})
}

// This test checks that a probe does not report a systemd target as stopped while one of its
// file systems is still mounted. The stop of the target fails because the file system is busy.
// The resource has on-fail=block, and an administrator runs a cleanup while the file system is
// still mounted.
func TestProbeFindsBusyMountAfterFailedStop(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, tie   string
		restartLrmd bool
	}{
		{"control", "PartOf=app.target", false},
		{"StopWhenUnneeded", "StopWhenUnneeded=yes", false},
		{"PartOf and a restart of lrmd", "PartOf=app.target", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=srv-data.mount\n",
				"srv-data.mount": "[Unit]\n" + tc.tie + "\n" + dataMount,
			})
			node := c.Node(1)
			c.startWithBusyMount("timeout=15s on-fail=block")
			c.crmConfigure(node, "location better r0 200: node2")
			lab.Until(t, formTimeout, "the target has stopped", func() error {
				return c.try(node, "sh", "-c", "! systemctl is-active app.target").Err()
			})
			c.awaitIdle()
			if c.succeedsOn(c.Node(2), "mountpoint /srv/data") {
				t.Fatal("the stop has ignored the busy mount")
			}
			if tc.restartLrmd {
				old := "$(systemctl show --value -p MainPID quorate-lrmd)"
				c.run(node, "sh", "-c", "echo "+old+" >/run/old.pid; kill -9 $(cat /run/old.pid)")
				lab.Until(t, formTimeout, "lrmd has restarted", func() error {
					return c.try(node, "sh", "-c", "systemctl is-active quorate-lrmd && [ "+old+" != $(cat /run/old.pid) ]").Err()
				})
				c.awaitIdle()
			}
			c.run(node, "crm_resource", "--cleanup", "-r", "r0")
			c.awaitIdle()
			c.checkMountedOnce()
		})
	}
}

// This test checks that the stop of a systemd target fails if one of its mounts is busy. This must hold even if the
// unmount is attempted in the last second of the stop timeout. The unmount waits for a service that is slow to stop. In
// the control case, that service stops early.
func TestStopFailsIfUnmountFailsJustBeforeTimeout(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, delay string }{{"control", "1"}, {"late", "3.05"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.target":     "[Unit]\nWants=srv-data.mount app.service\n",
				"srv-data.mount": "[Unit]\nPartOf=app.target\n" + dataMount,
				"app.service":    "[Unit]\nPartOf=app.target\nAfter=srv-data.mount\n" + idleService + "ExecStop=/bin/sleep " + tc.delay + "\n",
			})
			c.startWithBusyMount("timeout=3500ms")
			c.run(c.Node(2), "crm_standby", "-N", "node1", "-v", "on")
			c.awaitResourceOn("r0", c.Node(2))
			c.checkMountedOnce()
		})
	}
}
