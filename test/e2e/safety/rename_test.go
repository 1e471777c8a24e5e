// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// newNames holds the new name of node3 for each test case. The machine, its address and its node ID stay the same.
var newNames = map[string]string{"control": "node3", "renamed": "node4"}

func (c *cluster) renameNode3(to string) {
	c.write("node3/etc/hostname", 0o644, to+"\n")
	c.editNodeList([]string{"name: node3", "name: " + to}, 1, 2, 3)
	c.run(1, "corosync-cfgtool -R")
}

func (c *cluster) wantUndisturbedService() {
	c.t.Helper()
	actions := c.read("actions.log")
	if c.fencings() > 0 || strings.Contains(actions, "stop") || strings.Contains(actions, "start") {
		c.t.Errorf("fenced %q, and the agent ran %q", c.read("fencing.log"), actions)
	}
}

// This test checks that a node can be renamed in maintenance mode. Node3 is stopped, renamed and started again.
// The cluster treats the renamed node as a new machine, so the administrator has to remove the old name. When
// maintenance mode then ends, the cluster must not fence the node or disturb its service.
func TestNodeRenamedInMaintenanceIsNotFenced(t *testing.T) {
	eachCase(t, newNames, func(c *cluster, to string) {
		c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nproperty maintenance-mode=true")
		c.awaitIdle(1)
		c.stop(3)
		c.renameNode3(to)
		c.start(3)
		c.awaitOutput(1, "crm_mon -1", "Online: [ node1 node2 "+to+" ]")
		c.awaitIdle(1)
		if to != "node3" {
			c.run(1, "crm_node --force -R node3")
		}
		c.run(1, "crm_attribute --name maintenance-mode --update false")
		c.pause(10 * time.Second)
		c.wantUndisturbedService()
	})
}

func TestRenamedNodeShutsDownCleanly(t *testing.T) {
	eachCase(t, newNames, func(c *cluster, to string) {
		c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nproperty shutdown-escalation=25s")
		c.renameNode3(to)
		c.pause(8 * time.Second)
		c.wantUndisturbedService()
		begin := time.Now()
		c.stop(3)
		took := time.Since(begin)
		c.pause(8 * time.Second)
		if c.fencings() > 0 || took > 15*time.Second {
			c.t.Errorf("the shutdown took %v and caused %d fencings", took, c.fencings())
		}
		c.check(c.runsOn(1, 2)())
	})
}

func TestServiceFailsOverFromRenamedNode(t *testing.T) {
	eachCase(t, newNames, func(c *cluster, to string) {
		c.loadConfig(1, "rsc_defaults resource-stickiness=1000")
		c.renameNode3(to)
		c.pause(8 * time.Second)
		c.powerOff(3)
		c.pause(20 * time.Second)
		c.check(c.runsOn(1, 2)())
		if c.fencings() != 1 {
			c.t.Error("want one fencing")
		}
	})
}

// This test checks that the result of a slow fencing does not apply to a new machine that has the target's node
// ID. While the lost node3 is being fenced, node4 joins as its replacement. Only node3 may be fenced, and node4
// must keep running.
func TestSlowFencingDoesNotAffectNewNodeWithSameID(t *testing.T) {
	eachCase(t, replacementOrders, func(c *cluster, commands []string) {
		c.loadConfig(1, "property stonith-timeout=120s\nlocation new-home svc rule 200: #uname eq node4")
		c.write("hold", 0o644, "")
		agent := strings.Replace(c.read("node1/usr/sbin/fence_recorded"), "case $input in",
			"case $input in *nodename=node3*) while [ -e "+c.path("hold")+" ]; do sleep 0.2; done ;; esac\ncase $input in", 1)
		for n := 1; n <= 2; n++ {
			c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, agent)
		}
		c.powerOff(3)
		c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
		for _, command := range commands {
			c.run(1, "crm corosync "+command)
		}
		c.editNodeList(nil, 2)
		c.run(1, "corosync-cfgtool -R")
		c.installNode4()
		c.start(4)
		c.awaitOnline(1, 2, 4)
		c.check(os.Remove(c.path("hold")))
		c.wantOnlyFenced("node3")
		c.check(c.runsOn(4)())
	})
}
