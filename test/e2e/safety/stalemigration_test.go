// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// This test checks that an old copy of a service does not regain the disks through a live migration. Node3 is cut
// off from the disks, and the service is recovered on node1. An administrator puts node3 into standby, stops the
// service, and enables maintenance mode. Node3 returns with its old copy. The administrator then enables the
// service and ends the maintenance. The old copy must be stopped on node3.
func TestStaleServiceDoesNotMigrateFromFencedNode(t *testing.T) {
	for title, migrates := range map[string]string{"control": "false", "live migration": "true"} {
		t.Run(title, func(t *testing.T) {
			c := cutOffCluster(t, func(c *cluster) {
				c.run(1, "crm resource meta svc set allow-migrate "+migrates)
				c.awaitIdle(1)
				freezeNode3(c)
			})
			c.run(1, "crm_attribute -N node3 -n standby -v on")
			c.run(1, "crm -w resource stop svc")
			c.loadConfig(1, "property maintenance-mode=true")
			resumeNode3(c)
			c.awaitOutput(1, "crm_resource --locate -r svc", "node3")
			c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
			c.loadConfig(1, "property maintenance-mode=false")
			c.checkStopWithoutMigration("node3")
			c.awaitService(1)
		})
	}
}

// This test checks that the old instance of a clone does not replace the recovered instance through a live
// migration. Node2 is cut off from the disks, and the only instance is recovered on node3. An administrator puts
// node2 into standby, and node2 then returns. The old instance must be stopped on node2.
func TestStaleCloneInstanceDoesNotMigrateFromFencedNode(t *testing.T) {
	for title, migrates := range map[string]string{"control": "false", "live migration": "true"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.dir))
			}
			c.start(1)
			c.awaitOnline(1)
			c.start(2) // Node2 must come before node3 in the status section.
			c.awaitOnline(1, 2)
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+" meta allow-migrate="+migrates+`
clone copies svc meta clone-max=1
location home copies 100: node2
location spare copies 50: node3`)
			c.awaitService(2)
			c.awaitIdle(1)
			c.signalProcesses(2, "", syscall.SIGSTOP)
			c.awaitCreation("active-node3")
			c.run(1, "crm_attribute -N node2 -n standby -v on")
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.signalProcesses(2, "", syscall.SIGCONT)
			c.checkStopWithoutMigration("node2")
		})
	}
}

// checkStopWithoutMigration waits until the service has stopped on the given node, and fails if it has migrated from there.
func (c *cluster) checkStopWithoutMigration(node string) {
	c.t.Helper()
	c.awaitText("actions.log", "stop "+node)
	if actions := c.read("actions.log"); strings.Contains(actions, "migrate_to "+node) {
		c.t.Errorf("the old copy was migrated to a node that has the disks:\n%s", actions)
	}
}

// This test checks that a fenced node is not unfenced while it still runs the old copy of a
// service that has since been renamed. In this configuration, resources do not require
// unfencing by default. Only the service has requires=unfencing, both before and after it is
// renamed.
func TestUnfencingHonorsPerResourceRequiresSetting(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, func(c *cluster) {
			c.run(1, "crm resource meta svc set requires unfencing")
			c.loadConfig(1, "rsc_defaults requires=fencing")
			c.awaitIdle(1)
			freezeNode3(c)
		})
		id := "svc"
		c.run(1, "crm -w resource stop svc")
		if faulty {
			id = "renamed"
			c.run(1, "crm configure rename svc renamed")
		}
		c.run(1, "crm -w resource start "+id)
		c.awaitCreation("active-node1")
		c.write("slow-stop", 0o644, "5")
		resumeNode3(c)
		c.checkOldCopyStaysCutOff()
	})
}
