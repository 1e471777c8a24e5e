// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// migratableOnDisk starts three nodes with storage fencing and a service on node3. If hasStatus is true, the fence
// device reports whether a node's reservation key is on the disk.
func migratableOnDisk(t *testing.T, hasStatus bool, options string) *cluster {
	t.Helper()
	c := newCluster(t, 3, "token: 3000")
	agent := strings.ReplaceAll(diskAgent, "@DIR@", c.dir)
	if hasStatus {
		agent = strings.NewReplacer("*action=metadata*)", "*action=status*) [ -e key-$node ] || exit 2 ;;\n*action=metadata*)",
			`<action name="off"/>`, `<action name="off"/><action name="status"/>`).Replace(agent)
	}
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, agent)
	}
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+" "+options+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// This test checks that the cluster does not live-migrate the old copy of a service off a fenced node. The migration
// would give that copy access to the disks again. Node3 is cut off from its disks while it runs the service, and the
// service is recovered on node1. An administrator puts node3 in standby, stops the cluster stack on the other two
// nodes, and starts it on all three. The old copy on node3 must then be stopped, not migrated.
func TestStaleInstanceDoesNotMigrateAfterColdStart(t *testing.T) {
	for device, hasStatus := range map[string]bool{"with status": true, "without status": false} {
		for title, migrates := range map[string]string{"control": "false", "live migration": "true"} {
			t.Run(device+"/"+title, func(t *testing.T) {
				c := migratableOnDisk(t, hasStatus, "meta allow-migrate="+migrates)
				killStackOfNode3(c)
				c.awaitCreation("active-node1")
				c.run(1, "crm_attribute -N node3 -n standby -v on")
				c.awaitIdle(1)
				c.stop(1, 2)
				c.write("actions.log", 0o644, "")
				c.start(1, 2, 3)
				c.checkStopWithoutMigration("node3")
				c.awaitService(1, 2)
			})
		}
	}
}

// This test checks that multiple-active=stop_unexpected does not keep the wrong copy of a
// service. Node3 is cut off from its disks, and later rejoins with its old copy still active.
// The cluster must stop that copy, and the service must be running afterward.
func TestStopUnexpectedPolicyStopsTheStaleInstance(t *testing.T) {
	c := cutOffCluster(t, func(c *cluster) {
		c.run(1, "crm resource meta svc set multiple-active stop_unexpected")
		c.awaitIdle(1)
		killStackOfNode3(c)
	})
	c.start(3)
	c.checkOldCopyStaysCutOff()
	if actions := c.read("actions.log"); !strings.Contains(actions, "stop node3") {
		t.Errorf("the old copy was not stopped:\n%s", actions)
	}
	c.awaitService(1, 3)
}

// This test checks that the old copy of a service on a fenced node does not satisfy a
// mandatory order. Node3 is cut off from its disks, and the service is recovered on node1. An
// administrator stops the service, adds a resource that is ordered after it, and makes the
// service unmanaged. Node3 then rejoins with its old copy, which cannot access the disks. The
// dependent resource must not start. In the control case, node3 does not rejoin.
func TestServiceOnFencedNodeDoesNotLetItsDependentStart(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, killStackOfNode3)
		c.run(1, "crm -w resource stop svc")
		c.loadConfig(1, "primitive app ocf:test:service params mark=app meta requires=fencing\norder first Mandatory: svc app")
		c.run(1, "crm resource unmanage svc")
		c.run(1, "crm resource start svc")
		c.awaitIdle(1)
		if faulty {
			c.start(3)
			c.awaitOnline(1, 2, 3)
		}
		c.pause(10 * time.Second)
		c.logStatusAtEnd(1)
		if started := c.matching("app-node*"); len(started) > 0 {
			t.Errorf("the dependent runs as %v, but its prerequisite is active only on %v", started, c.activeNodes())
		}
	})
}
