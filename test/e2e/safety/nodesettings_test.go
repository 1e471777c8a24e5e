// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file change node names and those settings of corosync.conf that are read only at startup.

// hasQuorum reports whether the node's messagingd considers itself quorate.
func (c *cluster) hasQuorum(node int) bool {
	out, _ := c.try(node, "corosync-quorumtool -s") // The tool fails on a node without quorum.
	return strings.Contains(out, "Quorate:          Yes")
}

// renameNode3 renames node3 to node4. The machine, its address and its node ID stay the same.
func (c *cluster) renameNode3() {
	c.write("node3/etc/hostname", 0o644, "node4\n")
	c.editNodeList([]string{"name: node3", "name: node4"}, 1, 2, 3)
	c.run(1, "corosync-cfgtool -R")
}

// clusterWithStickyService is like clusterWithService, but the service stays where it is, and actions.log is empty.
func clusterWithStickyService(t *testing.T) *cluster {
	c := clusterWithService(t)
	c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nproperty no-quorum-policy=freeze shutdown-escalation=25s")
	c.write("actions.log", 0o644, "")
	return c
}

func (c *cluster) wantUndisturbedService() {
	c.t.Helper()
	actions := c.read("actions.log")
	if c.fencings() > 0 || strings.Contains(actions, "stop") || strings.Contains(actions, "start") {
		c.t.Errorf("fenced %q, and the agent ran %q", c.read("fencing.log"), actions)
	}
}

// This test checks that a node can be renamed in maintenance mode. Node3 is stopped, renamed and started again. The
// cluster treats the renamed node as a new machine, so the administrator has to remove the old name. When maintenance
// mode then ends, the cluster must not fence the node or disturb its service.
func TestNodeRenamedInMaintenanceIsNotFenced(t *testing.T) {
	c := clusterWithStickyService(t)
	c.run(1, "crm -w maintenance on")
	c.stop(3)
	c.renameNode3()
	c.start(3)
	c.awaitOutput(1, "crm_mon -1", "Online: [ node1 node2 node4 ]")
	c.awaitIdle(1)
	c.run(1, "crm_node --force -R node3")
	c.run(1, "crm maintenance off")
	c.pause(10 * time.Second)
	c.wantUndisturbedService()
}

// This test renames a node while it runs the service.
func TestRenamedNodeShutsDownCleanly(t *testing.T) {
	c := clusterWithStickyService(t)
	c.renameNode3()
	c.pause(8 * time.Second)
	c.wantUndisturbedService()
	begin := time.Now()
	c.stop(3)
	took := time.Since(begin)
	c.pause(8 * time.Second)
	if c.fencings() > 0 || took > 15*time.Second {
		t.Errorf("the shutdown took %v and caused %d fencings", took, c.fencings())
	}
	c.check(c.runsOn(1, 2)())
}

func TestServiceFailsOverFromRenamedNode(t *testing.T) {
	c := clusterWithStickyService(t)
	c.renameNode3()
	c.pause(8 * time.Second)
	c.powerOff(3)
	c.awaitService(1, 2)
	if c.fencings() != 1 {
		t.Errorf("fenced %q, want one fencing", c.read("fencing.log"))
	}
}

// This test changes a network setting that takes effect only at startup, and checks that no node is fenced. The test
// follows the advice that the reload command prints: depending on the setting, it either restarts one node at a time or
// stops all nodes first.
func TestRestartWithNewNetworkSettingFencesNoNode(t *testing.T) {
	t.Parallel()
	const port = "interface {\nlinknumber: 0\nmcastport: %d\n}"
	for title, change := range map[string][]string{
		"mcastport": {fmt.Sprintf(port, 5405), fmt.Sprintf(port, 5415)},
		"transport": {"transport: udpu", "transport: udp"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, fmt.Sprintf(port, 5405))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+preferNode3)
			c.awaitService(3)
			c.editNodeList(change, 1, 2, 3)
			needsFullStop := strings.Contains(c.run(1, "corosync-cfgtool -R"), "Stop all nodes")
			if needsFullStop != (title == "mcastport") {
				t.Fatalf("the reload asks for a stop of all nodes: %t", needsFullStop)
			}
			if needsFullStop {
				c.stop(3, 2, 1)
				c.start(1, 2, 3)
			}
			for n := 1; n <= 3 && !needsFullStop; n++ {
				c.stop(n)
				c.start(n)
				c.awaitOnline(1, 2, 3)
			}
			c.awaitOnline(1, 2, 3)
			c.awaitService(3)
			if c.fencings() > 0 {
				t.Errorf("a healthy node was fenced: %s", c.read("fencing.log"))
			}
		})
	}
}

// checkNoSecondQuorumFences fails the test if a node is fenced during the given period. It also fails the test if, at
// the end of that period, node1 and node2 are in different rings and both have quorum.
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

// This test checks that the arbitration server does not vote for both nodes during a rolling restart with a new cluster
// name. Node2 is healthy and runs the service, so it must not be fenced.
func TestClusterRenameDoesNotCreateSecondQuorumWithArbiter(t *testing.T) {
	c := newClusterWithArbiter(t, 2, currentPrograms(t))
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	c.editNodeList([]string{"cluster_name: bare", "cluster_name: production"}, 1, 2)
	if out := c.run(1, "corosync-cfgtool -R"); !strings.Contains(out, "Stop all nodes") {
		t.Errorf("the reload must ask for a stop of all nodes, but printed:\n%s", out)
	}
	c.stop(1)
	c.start(1)
	c.checkNoSecondQuorumFences(40 * time.Second)
	c.stop(2)
	c.start(2)
	c.awaitOnline(1, 2)
	c.awaitService(2)
}

// This test checks that a quorum disk, unlike an arbitration server, gives no vote to a node with a new cluster name.
func TestClusterRenameDoesNotCreateSecondQuorumWithQuorumDisk(t *testing.T) {
	c := clusterWithQuorumDisk(t, "", fenceDevice, false)
	c.editNodeList([]string{"cluster_name: bare", "cluster_name: production"}, 1, 2)
	c.start(1)
	c.checkNoSecondQuorumFences(35 * time.Second)
	c.check(c.runsOn(2)())
}

// This test checks that node2 keeps quorum and its service if node1 restarts with a longer nodelist that node2 has not
// reloaded yet. Node2 is healthy and can reach the quorum disk throughout.
func TestPeerKeepsQuorumWhileNodelistsDiffer(t *testing.T) {
	c := clusterWithQuorumDisk(t, "", fenceDevice, true)
	c.start(1)
	lab.For(t, 15*time.Second, "the service runs only on node2", c.runsOn(2))
	if strings.Contains(c.read("actions.log"), "stop node2") || !c.hasQuorum(2) {
		t.Errorf("node2 has lost quorum or has stopped the service:\n%s", c.read("actions.log"))
	}
}
