// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

const wipeNode = "rm -rf /etc/corosync /etc/pacemaker /etc/default/quorate /var/lib/corosync/* /var/lib/pacemaker/*"

// This test follows the manual's page on backups. It then wipes and restores all nodes, and after that a majority of them.
func TestBackupRestoresWipedNodes(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one, two, three := c.Node(1), c.Node(2), c.Node(3)
	c.configure(one, noFencing)
	c.runManualPage("backup")

	c.commitLines("primitive kept ocf:quorate:Dummy")
	c.run(one, "quorate", "remote", "authkey")
	c.run(one, "quorate", "backup", "/root/saved")
	saved := c.run(one, "base64", "/root/saved")
	const describe = "crm configure show type:node type:primitive; crm_attribute -Gq -n stonith-enabled; " +
		"stat -c '%n %U %G %a' /etc/corosync /etc/corosync/* /etc/pacemaker/authkey"
	want := c.run(one, "sh", "-c", describe)
	wipeAndRestore := func(nodes ...*lab.Node) {
		c.run(one, "crm", "-w", "configure", "property", "stop-all-resources=true")
		c.stop(c.members()...)
		for _, n := range nodes {
			c.run(n, "sh", "-ec", wipeNode+"; base64 -d >/root/saved <<END\n"+saved+"END\nquorate restore /root/saved")
		}
		c.start(c.members()...)
		c.awaitOnline(c.members()...)
	}

	wipeAndRestore(c.members()...)
	c.awaitOutput(two, "crm_resource -r kept -W", "is running on")
	if got := c.run(two, "sh", "-c", describe); got != want {
		t.Errorf("after the restore of all nodes:\n%s\nwant:\n%s", got, want)
	}
	if out := c.run(two, "crm_mon", "-1"); strings.Contains(out, "discarded") {
		t.Errorf("a configuration was discarded:\n%s", out)
	}

	c.commitLines("primitive newer ocf:quorate:Dummy")
	wipeAndRestore(one, two)
	for _, n := range c.members() {
		c.awaitOutput(n, "crm configure show", "primitive newer")
	}

	c.run(three, "sh", "-c", "echo '# edited' >>/etc/corosync/corosync.conf")
	if r := c.try(three, "quorate", "restore", "--yes", "/root/saved"); !strings.Contains(r.Stderr, "running on this node") {
		t.Errorf("the ring's files were replaced under a running node: %v", r)
	}
	t.Log(c.run(three, "quorate", "restore", "--yes", "--only", "cib", "/root/saved"))
	if got := c.run(one, "sh", "-c", describe); got != want {
		t.Errorf("after the restore of the configuration:\n%s\nwant:\n%s", got, want)
	}
}
