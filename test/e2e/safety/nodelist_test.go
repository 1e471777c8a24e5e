// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

func TestConfigurationSurvivesTemporaryNodeListChange(t *testing.T) {
	const conf = "node3/etc/corosync/corosync.conf"
	c := startedCluster(t, noFencing)
	c.stop(3)
	c.addResources(1)

	// Remove the other nodes from node 3's node list, so that node 3 runs as a one-node cluster.
	// The test makes no CIB changes while node 3 runs alone.
	full := c.read(conf)
	head, rest, _ := strings.Cut(full, "node {\nname: node1")
	_, tail, _ := strings.Cut(rest, "node {\nname: node3")
	c.write(conf, 0o644, strings.Replace(head, "cluster_name: safety",
		"cluster_name: safety\ninterface {\nlinknumber: 0\nmcastport: 5415\n}", 1)+"node {\nname: node3"+tail)
	for range 2 {
		c.start(3)
		c.awaitOutput(3, "corosync-quorumtool -s", "Total votes:      1")
		c.pause(2 * time.Second)
		c.stop(3)
	}
	c.write(conf, 0o644, full)
	c.start(3)
	c.wantResources(1, 2, 3)
}
