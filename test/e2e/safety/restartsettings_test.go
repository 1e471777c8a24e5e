// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// The tests in this file change settings of corosync.conf that are read only at startup.

// checkNoSecondQuorumFences fails the test if a node is fenced during the given period. It
// also fails the test if, at the end of that period, node1 and node2 are in different rings
// and both have quorum.
func (c *cluster) checkNoSecondQuorumFences(period time.Duration) {
	c.t.Helper()
	for began := time.Now(); time.Since(began) < period && c.fencings() == 0; {
		c.pause(100 * time.Millisecond)
	}
	areApart := !strings.Contains(c.run(1, "crm_node -p"), "node2")
	if hasTwoQuorums := areApart && c.hasQuorum(1) && c.hasQuorum(2); hasTwoQuorums || c.fencings() > 0 {
		c.t.Errorf("two quorate partitions: %v; fencings of healthy nodes: %d", hasTwoQuorums, c.fencings())
	}
}

// hasQuorum reports whether the node's messagingd considers itself quorate.
func (c *cluster) hasQuorum(node int) bool {
	out, _ := c.try(node, "corosync-quorumtool -s") // The tool fails on a node without quorum.
	return strings.Contains(out, "Quorate:          Yes")
}

// restartNode1WithNewSetting starts a two-node cluster with an arbitration server, and runs the service on node2. It
// then changes a setting in corosync.conf on both nodes, reloads the configuration, and restarts node1. The setting is
// cluster_name if the argument "renames" is true, and netmtu otherwise.
func restartNode1WithNewSetting(t *testing.T, bin, fencing string, renames bool) *cluster {
	c := newClusterWithArbiter(t, 2, currentPrograms(t))
	c.bin = bin
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fencing+service+"\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	if strings.Contains(fencing, "watchdog") {
		c.awaitWatchdogRecords(1, 2)
	}
	setting := map[bool]string{false: "cluster_name: safety\nnetmtu: 1400", true: "cluster_name: production"}[renames]
	c.editNodeList([]string{"cluster_name: safety", setting}, 1, 2)
	if out := c.run(1, "corosync-cfgtool -R"); strings.Contains(out, "Stop all nodes") != renames {
		t.Errorf("the reload must ask for a stop of all nodes only after a renaming, but printed:\n%s", out)
	}
	c.stop(1)
	c.start(1)
	return c
}

// This test checks that the arbitration server does not vote for both nodes during a rolling
// restart with a new cluster name. The test injects no fault. Node2 is healthy and runs the
// service, so it must not be fenced.
func TestClusterRenameDoesNotCreateSecondQuorumWithArbiter(t *testing.T) {
	withControl(t, func(t *testing.T, renames bool) {
		c := restartNode1WithNewSetting(t, currentPrograms(t), fenceDevice, renames)
		c.checkNoSecondQuorumFences(40 * time.Second)
		c.stop(2)
		c.start(2)
		c.awaitOnline(1, 2)
		c.awaitService(2)
	})
}

// This test checks that a rolling restart with a new cluster name does not make the service
// run twice. The cluster has two nodes, and uses an arbitration server and watchdog fencing.
func TestClusterRenameIsSafeWithArbiterAndWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, renames bool) {
		c := restartNode1WithNewSetting(t, bin, watchdogsOnly, renames)
		c.checkOneInstanceWithWatchdogs(2, 50*time.Second)
	})
}

// This test checks that two restarted nodes do not get a second quorum after last_man_standing has been removed from
// corosync.conf. Node2 and node3 are stopped one after the other, so that node1 lowers the expected votes and runs
// alone. Both are then started while they cannot reach node1. In the control case, the option stays in the files.
func TestDisablingLastManStandingCausesNoSplitBrain(t *testing.T) {
	withControl(t, func(t *testing.T, removes bool) {
		c := newCluster(t, 3)
		c.editNodeList([]string{votequorumLine, votequorumLine + lastManLines}, 1, 2, 3)
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
		c.awaitService(1)
		if removes {
			c.editNodeList([]string{lastManLines, ""}, 1, 2, 3)
			c.run(1, "corosync-cfgtool -R")
		}
		c.stop(3)
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   2")
		c.stop(2)
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   1")
		c.separateAddresses("{ 127.0.0.11 }", "{ 127.0.0.12, 127.0.0.13 }")
		c.start(2, 3)
		c.awaitOutput(2, "crm_node -p", "node3")
		c.checkNoSecondQuorumFences(40 * time.Second)
	})
}

// This test checks that the remaining nodes get quorum at a cold start after a node has been
// removed with the documented procedure. With allow_downscale, the nodes remember the former
// size of the cluster, so the administrator must also delete their ev_tracking files, as the
// log advises. The control case uses only wait_for_all.
func TestShrunkenClusterWithAllowDownscaleGetsQuorumAtColdStart(t *testing.T) {
	withControl(t, func(t *testing.T, downscales bool) {
		options := "wait_for_all: 1\n" + map[bool]string{true: "allow_downscale: 1\n"}[downscales]
		c := newCluster(t, 4)
		c.editNodeList([]string{votequorumLine, votequorumLine + options}, 1, 2, 3, 4)
		c.start(1, 2, 3, 4)
		c.awaitOnline(1, 2, 3, 4)
		c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
		c.awaitService(1)
		c.stop(4)
		c.editNodeList([]string{"node {\nname: node4\nnodeid: 4\nring0_addr: 127.0.0.14\n}\n", ""}, 1, 2, 3)
		c.run(1, "corosync-cfgtool -R")
		c.run(1, "crm_node --force -R node4")
		c.stop(3, 2, 1)
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		if downscales {
			c.awaitText("node1.log", "saved the expected votes of a larger cluster")
			for n := 1; n <= 3; n++ {
				c.check(os.Remove(c.path(fmt.Sprintf("node%d/var/lib/corosync/ev_tracking", n))))
			}
			c.stop(3, 2, 1)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
		}
		c.awaitOutput(1, "corosync-quorumtool -s", "Quorate:          Yes")
	})
}

// This test checks that a quorum disk, unlike an arbitration server, gives no vote to a node with a new cluster name.
func TestClusterRenameDoesNotCreateSecondQuorumWithQuorumDisk(t *testing.T) {
	c := clusterWithQuorumDisk(t, "", fenceDevice, false)
	c.editNodeList([]string{"cluster_name: safety", "cluster_name: production"}, 1, 2)
	c.start(1)
	c.checkNoSecondQuorumFences(35 * time.Second)
	c.check(c.runsOn(2)())
}
