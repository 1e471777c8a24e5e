// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a node does not wait for the consensus timeout while a member runs an older release. That
// member removes a silent node sooner, and assumes that the node has lost quorum by then.
func TestIsolatedNodeLosesQuorumAsEarlyAsOlderReleaseExpects(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 3000", "consensus: 600000")
	c.startInOrder(old, c.bin, c.bin)
	c.dropPackets("ip saddr 127.0.0.13")
	c.dropPackets("ip daddr 127.0.0.13")
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      2")
	c.awaitOutput(3, "crm_node -q", "0")
}
