// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the stop of a systemd resource waits for the units that are tied to it with PartOf=.
// systemd stops those units only after it has reported the resource's stop job as done. The wait matters for
// Debian's postgresql.service and ceph.target, whose actual servers run in such units.
func TestStopWaitsForPartsOfUnit(t *testing.T) {
	t.Parallel()
	const server = "[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sleep 6\n"
	c := newCluster(t, 1)
	n := c.Node(1)
	for name, text := range map[string]string{
		"db.service":          "[Unit]\nWants=db-main.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
		"db-main.service":     "[Unit]\nPartOf=db.service\nBefore=db.service\n" + server,
		"store.target":        "[Unit]\nWants=store-disks.target\n",
		"store-disks.target":  "[Unit]\nPartOf=store.target\nWants=store-disk1.service\n",
		"store-disk1.service": "[Unit]\nPartOf=store-disks.target\n" + server,
	} {
		if err := n.WriteFile("/etc/systemd/system/"+name, 0o644, text); err != nil {
			t.Fatal(err)
		}
	}
	c.run(n, "systemctl", "daemon-reload")
	c.start(n)
	c.awaitOnline(n)
	c.run(n, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	await := func(resource, action string) {
		path := fmt.Sprintf(`//lrm_rsc_op[@id="%s_last_0" and @operation="%s" and @rc-code="0"]`, resource, action)
		lab.Until(t, formTimeout, action+" of "+resource+" has succeeded", func() error {
			return n.Exec(t.Context(), "cibadmin", "-Q", "--xpath", path).Err()
		})
	}
	for resource, part := range map[string]string{"db.service": "db-main", "store.target": "store-disk1"} {
		c.run(n, "cibadmin", "-C", "-o", "resources", "-X", fmt.Sprintf(`<primitive id="%s" class="systemd" type="%[1]s"/>`, resource))
		await(resource, "start")
		c.run(n, "crm_resource", "-r", resource, "--meta", "-p", "target-role", "-v", "Stopped")
		await(resource, "stop")
		if state := strings.TrimSpace(c.run(n, "systemctl", "show", "--value", "-p", "ActiveState", part)); state != "inactive" {
			t.Errorf("%s counts as stopped while %s is %s", resource, part, state)
		}
	}
}
