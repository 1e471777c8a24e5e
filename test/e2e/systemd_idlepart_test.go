// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// unitsWithIdlePart returns the files of a systemd target and of an unrelated service, whose
// PID file is /run/other.pid. The unit spare.service is tied to the target with PartOf=, but
// never starts, because its start condition is not met. The argument is the PID file of
// spare.service.
func unitsWithIdlePart(pidFile string) map[string]string {
	return map[string]string{
		"/usr/local/bin/otherctl": "#!/bin/sh\nsleep infinity &\necho $! >/run/other.pid\n",
		"app.target":              "[Unit]\nWants=app.service spare.service\n",
		"app.service":             "[Unit]\nPartOf=app.target\n" + idleService,
		"spare.service": "[Unit]\nPartOf=app.target\nConditionPathExists=/etc/spare.conf\n" +
			"[Service]\nType=forking\nExecStart=/bin/true\nPIDFile=" + pidFile + "\n",
		"other.service": "[Service]\nType=forking\nPIDFile=/run/other.pid\nExecStart=/usr/local/bin/otherctl\n",
	}
}

// This test checks that the stop of a systemd target does not kill the daemon of another resource. One unit is tied to
// the target but has never started. That unit and the daemon have the same PID file. In the control case, the two PID
// files differ.
func TestSharedPIDFileDoesNotGetAnotherDaemonKilled(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, pidFile string }{{"control", "/run/spare.pid"}, {"same file", "/run/other.pid"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, unitsWithIdlePart(tc.pidFile))
			node := c.Node(1)
			c.startGroupOnNode1("systemd:app.target")
			c.crmConfigure(node, "primitive other systemd:other\nlocation there other inf: node1")
			c.awaitResourceOn("other", node)
			c.crmConfigure(node, "location better g 1000: node2")
			c.awaitResourceOn("r0", c.Node(2))
			if !c.succeedsOn(node, "systemctl is-active other") {
				t.Error("the stop of the target has terminated the daemon of another resource")
			}
		})
	}
}

// This test checks that a PID file on a hung file system does not block the actions of other
// resources. The file belongs to a unit that is tied to a systemd target but has never
// started. A named pipe simulates the hang. The control case has no pipe.
func TestPIDFileOnHungFileSystemDoesNotBlockOtherResources(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, fault string }{{"control", "true"}, {"blocked", "mkfifo /run/spare.pid"}} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, unitsWithIdlePart("/run/spare.pid"))
			node := c.Node(1)
			c.startGroupOnNode1("systemd:app.target")
			c.crmConfigure(node, "primitive other systemd:other\nlocation there other inf: node1")
			c.awaitResourceOn("other", node)
			c.run(node, "sh", "-c", tc.fault)
			lab.For(t, time.Second, "the other service runs", func() error { return c.try(node, "systemctl", "is-active", "other").Err() })
			c.run(node, "crm_resource", "-r", "other", "--meta", "-p", "target-role", "-v", "Stopped")
			lab.Until(t, 10*time.Second, "the other service has stopped", func() error {
				if c.succeedsOn(node, "systemctl is-active other") {
					return errors.New("it is still active")
				}
				return nil
			})
		})
	}
}
