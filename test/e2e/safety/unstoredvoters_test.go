// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test grows a cluster from one node to three. The cluster must refuse CIB writes until node1, the original node,
// has stored the new node list. The disk of node1 is broken while node2 and node3 are added, so the CIB on that disk
// lists only node1. If node1 restarted from that CIB, it would consider itself a majority. After the disk is repaired,
// writes must succeed again. In the control case, the disk breaks only after node1 has stored the new list.
func TestWritesAreRefusedUntilNewNodeListIsStored(t *testing.T) {
	withControl(t, func(t *testing.T, failsBefore bool) {
		const conf, dir = "/etc/corosync/corosync.conf", "node1/var/lib/pacemaker/cib"
		c := newCluster(t, 3)
		full := c.read("node1" + conf)
		without := func(text string, n int) string {
			return strings.Replace(text, fmt.Sprintf("node {\nname: node%d\nnodeid: %[1]d\nring0_addr: 127.0.0.1%[1]d\n}\n", n), "", 1)
		}
		pair := strings.Replace(without(full, 3), "corosync_votequorum\n", "corosync_votequorum\ntwo_node: 1\n", 1)
		c.write("node1"+conf, 0o644, without(without(full, 3), 2))
		c.start(1)
		c.awaitOnline(1)
		c.loadConfig(1, fenceDevice+service+"\nproperty dc-deadtime=3s")
		c.awaitService(1)
		// breakDisk keeps the stored CIB files from being updated, as if their file system had become read-only.
		breakDisk := func() {
			c.check(os.Rename(c.path(dir), c.path(dir+".kept")))
			c.write(dir, 0o600, "")
		}
		if failsBefore {
			breakDisk()
		}
		for i, text := range []string{pair, full} { // Add one node at a time, as "crm cluster add" does.
			nodes := []int{1, 2, 3}[:i+2]
			for _, n := range nodes {
				c.write(name(n)+conf, 0o644, text)
			}
			c.run(1, "corosync-cfgtool -R")
			c.start(i + 2)
			c.awaitOnline(nodes...)
		}
		if !failsBefore {
			lab.Until(t, limit, "node1 stores the longer node list", c.fileContains(dir+"/cib.xml", `"voters":[1,2,3]`))
			breakDisk()
		}
		out, err := c.try(2, "crm_attribute -n batch-limit -v 7")
		if isRefused := err != nil && strings.Contains(out, "see crm_mon for failing disks"); isRefused != failsBefore {
			t.Errorf("the write ended with the error %v:\n%s", err, out)
		}
		c.check(os.Remove(c.path(dir)))
		c.check(os.Rename(c.path(dir+".kept"), c.path(dir)))
		lab.Until(t, limit, "a write is acknowledged", func() error {
			_, err := c.try(2, "crm_attribute -n batch-limit -v 8")
			return err
		})
		c.awaitService(1, 2, 3)
	})
}
