// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func (c *cluster) wantServiceUndisturbed() {
	c.t.Helper()
	defer func() { c.t.Log(c.run(1, "cibadmin -Q --no-children --xpath //node_state|//node")) }()
	c.checkAtMostOneInstance(12 * time.Second)
	if c.fencings() > 0 || strings.Contains(c.read("actions.log"), "stop") {
		c.t.Error("a node was fenced or the service was stopped")
	}
}

// This test checks that a transient attribute does no harm if it is set before its node joins for the first time.
// Until node3 joins, the configuration knows it only by name. Afterward, no node may be fenced, and the service
// must keep running on node3.
func TestSettingAttributeBeforeFirstJoinIsHarmless(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3)
		defer c.logStatusAtEnd(1)
		c.start(1, 2)
		c.awaitOnline(1, 2)
		c.loadConfig(1, "node node3 attributes site=a")
		if faulty {
			c.run(1, "attrd_updater -N node3 -n connected -U 1")
		}
		c.start(3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+service+preferNode3)
		c.wantServiceUndisturbed()
	})
}

// This test sets a transient attribute for a remote node before the node has connected. The cluster must still use the
// resource history that is later recorded for that node. If the history were ignored, the service would start on a
// second node.
func TestSettingAttributeBeforeRemoteNodeConnectsDoesNotDuplicateService(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		defer c.logStatusAtEnd(1)
		id := "node4"
		if faulty {
			id = "104"
		}
		c.loadConfig(1, "node "+id+": node4:remote")
		c.run(1, "attrd_updater -N node4 -n connected -U 1")
		c.moveServiceToRemoteNode()
		c.pause(3 * time.Second)
		c.run(1, "crm configure delete far")
		c.checkAtMostOneInstance(10 * time.Second)
	})
}

// restoreDuringUpdates restores a CIB backup while node3 repeatedly updates a node attribute, as the monitor
// action of an agent might.
func (c *cluster) restoreDuringUpdates(backup string) {
	updates := c.spawn(3, "sh", "-c", "for i in $(seq 300); do quorate attrd_updater -n load -U $i; done")
	c.restoreBackup(backupNodes[backup])
	c.check(updates.Wait())
}

// This test checks that the right node is fenced after the restore of a backup in which the node IDs are swapped.
// Node3 updates an attribute just after the restore, and is later disconnected. Only node3 may be fenced.
func TestCorrectNodeIsFencedAfterRestoringBackupWithSwappedNodeIDs(t *testing.T) {
	t.Parallel()
	for _, backup := range []string{"same nodes", "swapped IDs"} {
		for _, timing := range []string{"race", "slow start", "transition delay"} {
			t.Run(backup+" "+timing, func(t *testing.T) {
				c := clusterWithService(t)
				defer c.logStatusAtEnd(1)
				c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nproperty no-quorum-policy=freeze")
				switch timing {
				case "race":
					c.restoreDuringUpdates(backup)
				case "slow start":
					c.write("slow-start", 0o644, "6")
					c.loadConfig(1, "primitive other ocf:test:service params mark=other\nlocation near other inf: node1")
					c.awaitText("actions.log", "start node1")
					c.restoreBackup(backupNodes[backup])
				default:
					c.loadConfig(1, "property transition-delay=2s")
					c.restoreBackup(backupNodes[backup])
				}
				c.run(3, "attrd_updater -n load -U 0")
				c.wantServiceUndisturbed()
				c.isolateNode3()
				lab.Until(t, limit/2, "a node is fenced", c.fileContains("fencing.log", "node"))
				c.pause(8 * time.Second)
				if got := c.read("fencing.log"); got != "node3\n" {
					t.Errorf("fenced %q, want only node3", got)
				}
			})
		}
	}
}

// This test checks that an attribute update applies to the right node after the restore of a backup in which the
// node IDs are swapped. Node2, which is idle, sets its standby attribute just after the restore. The service on
// node3 must keep running.
func TestAttributeUpdateAfterRestoreAppliesToCorrectNode(t *testing.T) {
	t.Parallel()
	for _, backup := range []string{"same nodes", "swapped IDs"} {
		for _, timing := range []string{"slow start", "transition delay"} {
			t.Run(backup+" "+timing, func(t *testing.T) {
				c := clusterWithService(t)
				defer c.logStatusAtEnd(1)
				if timing == "slow start" {
					c.write("slow-start", 0o644, "6")
					c.loadConfig(1, "primitive other ocf:test:service params mark=other\nlocation near other inf: node1")
					c.awaitText("actions.log", "start node1")
				} else {
					c.loadConfig(1, "property transition-delay=2s")
				}
				c.restoreBackup(backupNodes[backup])
				c.run(2, "attrd_updater -n standby -U on")
				c.wantServiceUndisturbed()
			})
		}
	}
}

// This test checks that a remote node is not disturbed when the cluster node that hosts its connection loses
// power. The remote node is healthy, so the cluster must reconnect to it without fencing it or stopping its
// service. That must also hold if the ID of the remote node differs from its name.
func TestRemoteNodeWithCustomIDSurvivesHostLoss(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		defer c.logStatusAtEnd(1)
		id := "node4"
		if faulty {
			id = "104"
		}
		c.loadConfig(1, "node "+id+": node4:remote")
		c.run(1, "attrd_updater -N node4 -n connected -U 1")
		c.moveServiceToRemoteNode()
		c.loadConfig(1, "location holder node4 100: node3")
		c.awaitIdle(1)
		c.powerOff(3)
		c.checkAtMostOneInstance(20 * time.Second)
		if got := c.read("fencing.log"); got != "node3\n" || strings.Contains(c.read("actions.log"), "stop node4") {
			t.Errorf("the remote node was disturbed; fenced %q", got)
		}
	})
}
