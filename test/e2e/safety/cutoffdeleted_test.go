// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// The administrator deletes the connection of node4 while its service is unmanaged. When the service is managed again,
// node4 is cut off, and the service is recovered on node1. The administrator adds the connection again, and later restarts
// the cluster. The old copy must not regain the disks. In the control, the connection is only disabled.
func TestRemoteNodeStaysCutOffIfItsConnectionWasDeletedBeforeTheFencing(t *testing.T) {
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

// The same happens to a clone with one instance, and the cluster is restarted in maintenance mode. The clone is still
// unmanaged afterward. Its recovered instance keeps running on node1, so two instances would use the disks at once.
func TestOneInstanceUsesTheDisksIfAConnectionWasDeletedBeforeTheFencing(t *testing.T) {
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
