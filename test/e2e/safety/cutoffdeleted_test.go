// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a fenced remote node stays cut off from its disks. The node's connection resource does not
// exist at the time of the fencing. An administrator makes the service on node4 unmanaged, and deletes the connection
// to node4. When the service is managed again, the cluster cuts node4 off from its disks and recovers the service on
// node1. The administrator adds the connection again, and later restarts the cluster. The old copy of the service still
// runs on node4, so node4 must not regain the disks. In the control case, the connection is disabled instead of
// deleted.
func TestRemoteNodeWithDeletedConnectionStaysFenced(t *testing.T) {
	for title, isDeleted := range map[string]bool{"control": false, "deleted": true} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, false)
			c.run(1, "crm resource unmanage svc")
			c.awaitIdle(1)
			c.run(1, "crm resource stop node4")
			c.awaitIdle(1)
			if isDeleted {
				c.run(1, "crm_resource --delete -r node4 -t primitive")
				c.awaitIdle(1)
			}
			c.run(1, "crm resource manage svc")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if isDeleted {
				c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
			} else {
				c.run(1, "crm resource start node4")
			}
			c.awaitIdle(1)
			t.Log(c.read("ports.log"), c.run(1, "cibadmin -Q -o nodes"))
			c.clearSwitchAndAgentLogs()
			c.restartThreeStacks()
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}

// This test checks that only one instance of a clone can use the disks after a remote node has been fenced. The
// clone's single instance runs on the remote node node4. An administrator deletes node4's connection resource. The
// cluster cuts node4 off from the disks and starts a new instance on node1. The administrator then adds the
// connection again, makes the clone unmanaged, and restarts the cluster in maintenance mode. The instance on node1
// keeps running, because the clone stays unmanaged. The old instance on node4 must therefore not regain access to
// the disks.
func TestRecreatingARemoteConnectionDoesNotUnfenceOldCloneInstance(t *testing.T) {
	for title, isDeleted := range map[string]bool{"control": false, "deleted": true} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, false)
			c.run(1, "crm -w resource stop svc")
			c.run(1, "crm -F configure delete home spare far svc")
			c.loadConfig(1, service+"\nclone copies svc meta clone-max=1\n"+
				"location far copies 200: node4\nlocation spare copies 50: node1")
			c.awaitService(4)
			c.awaitIdle(1)
			c.run(1, "crm resource unmanage copies")
			c.awaitIdle(1)
			c.run(1, "crm resource stop node4")
			c.awaitIdle(1)
			if isDeleted {
				c.run(1, "crm_resource --delete -r node4 -t primitive")
				c.awaitIdle(1)
			}
			c.run(1, "crm resource manage copies")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if isDeleted {
				c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
			} else {
				c.run(1, "crm resource start node4")
			}
			c.awaitIdle(1)
			c.run(1, "crm resource unmanage copies")
			c.loadConfig(1, "property maintenance-mode=true")
			c.awaitIdle(1)
			c.clearSwitchAndAgentLogs()
			c.restartThreeStacks()
			c.loadConfig(1, "property maintenance-mode=false")
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}
