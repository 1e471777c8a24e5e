// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// clusterWithOutdatedNode3 returns a cluster that runs the service on node1. It stops node3 before it loads the
// given change, so node3 misses that change.
func clusterWithOutdatedNode3(t *testing.T, config, change string) *cluster {
	t.Helper()
	c := startedCluster(t, config+service+"\nlocation home svc 100: node1")
	c.awaitService(1)
	c.stop(3)
	c.loadConfig(1, change)
	c.awaitIdle(1)
	return c
}

// startNodes2And3 starts node2 and node3. The DC waits for the absent node1 until dc-deadtime has passed, so the
// function waits that long too. If the argument emptied is true, the function first deletes node2's CIB from disk.
func (c *cluster) startNodes2And3(emptied bool) {
	if emptied {
		c.check(os.RemoveAll(c.path("node2/var/lib/pacemaker")))
	}
	c.start(2, 3)
	c.awaitOnline(3, 2)
	c.pause(28 * time.Second) // The DC waits for the absent node1, and takes no action until dc-deadtime has passed.
}

// This test checks that two nodes do not start resources if neither of them has the latest configuration. An order
// constraint is added while node3 is down. The other nodes then stop, and node2 loses its stored CIB. When only
// node2 and node3 start again, the service must not run without the prerequisite that the constraint names.
func TestNodesWithoutCurrentCIBDoNotViolateOrder(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithOutdatedNode3(t, fenceDevice,
			"primitive storage ocf:test:service params mark=storage\norder first Mandatory: storage svc")
		defer c.logStatusAtEnd(3)
		c.stop(2, 1)
		c.startNodes2And3(faulty)
		if len(c.activeNodes()) > 0 && len(c.matching("storage-*")) == 0 {
			t.Errorf("the service runs on %v without the resource that must start first", c.activeNodes())
		}
	})
}

// This test checks that two nodes with outdated configurations do not take over a service without fencing. Fencing is
// enabled while node3 is stopped. Node1 is then isolated with the service running, and node2 loses power and its stored
// CIB. When node2 and node3 start, they must not start the service unless node1 has been fenced.
func TestNodesWithoutCurrentCIBDoNotSkipFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithOutdatedNode3(t, noFencing, fenceDevice+"property stonith-enabled=true no-quorum-policy=freeze")
		defer c.logStatusAtEnd(3)
		c.cutOffFromPeers(1)
		c.powerOff(2)
		c.startNodes2And3(faulty)
		// Skip the check after a fencing. The fake fence agent does not cut the power, so the service's state file
		// would still show the service as active on node1.
		if c.fencings() == 0 {
			c.checkAtMostOneInstance(time.Second)
		}
	})
}

// This test checks that the cluster status explains why two nodes without a current CIB are waiting for node1.
// Node2 has lost its stored CIB, node3 has an outdated CIB, and node1 is down. The status suggests two remedies:
// starting node1, or removing node1 from the cluster. The test checks that each remedy works.
func TestStatusSuggestsWorkingRemediesForOutdatedCIB(t *testing.T) {
	t.Parallel()
	for title, remedy := range map[string]func(*cluster){
		"the absent node returns": func(c *cluster) { c.start(1) },
		"the absent node is removed": func(c *cluster) {
			for n := 2; n <= 3; n++ {
				conf := name(n) + "/etc/corosync/corosync.conf"
				c.write(conf, 0o644, strings.Replace(c.read(conf), "node {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.11\n}\n", "", 1))
			}
			c.run(3, "corosync-cfgtool -R")
			c.run(3, "crm_node --force -R node1")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithOutdatedNode3(t, fenceDevice, "property batch-limit=9")
			c.stop(2, 1)
			c.startNodes2And3(true)
			c.awaitOutput(3, "crm_mon -1", "or remove them if they are gone for good")
			remedy(c)
			c.awaitOutput(3, "crm_resource --locate -r svc", "is running on")
		})
	}
}
