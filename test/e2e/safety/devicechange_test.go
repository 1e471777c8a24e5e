// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// This test checks that a change of the quorum disk cannot create two quorate partitions. Node2 runs the service,
// and has quorum through the vote of the old disk. Node1 restarts with a different quorum disk while it cannot
// reach node2. Node1 must not get quorum until an administrator confirms that node2 is down.
func TestChangingQuorumDiskDoesNotCreateSecondQuorum(t *testing.T) {
	c := clusterWithQuorumDisk(t, "", fenceDevice, false)
	const file = "node1/etc/corosync/corosync.conf"
	c.write("node1/other-disk", 0o600, strings.Repeat("\x00", 2<<20))
	c.write(file, 0o644, strings.Replace(c.read(file), "/quorum-disk", "/other-disk", 1))
	c.dropPackets(linkOfTwo)
	c.start(1)
	c.awaitText("node1.log", "may still use the old setting")
	c.awaitText("node1.log", "this node became the leader of the quorum disk")
	c.pause(3 * time.Second)
	out, _ := c.try(1, "corosync-quorumtool -s")
	t.Log(out)
	if !strings.Contains(out, "Quorate:          No") || c.fencings() > 0 {
		t.Fatalf("node1 has quorum or has fenced its peer; there were %d fencings", c.fencings())
	}
	c.powerOff(2)
	c.run(1, "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
	c.awaitService(1)
	_, err := os.Stat(c.path("node1/var/lib/corosync/quorum_device"))
	c.check(err)
}
