// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that last_man_standing does not create two quorate partitions if node3 runs an older release.
// The expected votes drop to three while node4 is down. Node3 is then isolated, and node4 returns and replaces
// node3 as a voter. Finally, the network splits into two partitions: node1 and node2 on one side, and node3 and
// node4 on the other. Only node1 and node2 may have quorum, so node3 must not count its own vote.
func TestLastManStandingIsSafeWithMixedReleases(t *testing.T) {
	older, current := releasePrograms(t), currentPrograms(t)
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, strings.TrimSuffix(c.read(file), "}\n")+"last_man_standing: 1\n}\n")
	}
	c.startInOrder(current, current, older, current)
	c.loadConfig(1, fenceDevice)
	c.write("hold-fencing", 0o644, "")

	c.stop(4)
	c.awaitOutput(3, "corosync-quorumtool -s", "Expected votes:   3")
	c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   3")
	c.separateAddresses("127.0.0.13", "{ 127.0.0.11, 127.0.0.12, 127.0.0.14 }")
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      2")
	c.startFrom(current, 4)
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
	const left, right = "{ 127.0.0.11, 127.0.0.12 }", "{ 127.0.0.13, 127.0.0.14 }"
	c.inNamespace("nft", "flush chain ip test in; add rule ip test in ip saddr "+left+" ip daddr "+right+" drop; "+
		"add rule ip test in ip saddr "+right+" ip daddr "+left+" drop")

	c.pause(25 * time.Second)
	if first, second := c.hasQuorum(1), c.hasQuorum(3); !first || second {
		t.Errorf("node1 has quorum: %t; node3 has quorum: %t; want only node1", first, second)
	}
}
