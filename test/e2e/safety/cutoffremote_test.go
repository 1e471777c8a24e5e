// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// markedDatabaseAgent is a fake database. The file running-NODE exists while an instance runs, and the file active-NODE
// exists while it is promoted.
const markedDatabaseAgent = `#!/bin/sh
cd @DIR@
self=${QUORATE_ROOT##*/}
echo "$(date +%T) $1 $self" >>actions.log
if [ -e "slow-$1" ]; then sleep "$(cat "slow-$1")"; fi
case $1 in
meta-data) echo '<resource-agent name="database"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch "running-$self" ;;
promote) touch "active-$self" ;;
demote) rm -f "active-$self" ;;
stop) rm -f "running-$self" "active-$self" ;;
monitor) [ -e "active-$self" ] && exit 8; [ -e "running-$self" ] || exit 7 ;;
esac
`

// remoteFabricCluster starts three cluster nodes and a remote node, node4. All four nodes are connected to one
// fabric switch. The resource svc is active on node4, and moves to node1 if it cannot run on node4. If the
// argument promotable is true, svc is a promotable clone, and only its promoted instance counts as active.
func remoteFabricCluster(t *testing.T, promotable bool) *cluster {
	t.Helper()
	c := portCluster(t, "", "primitive fabric stonith:fence_port params unit=fabric "+
		"pcmk_host_list=\"node1 node2 node3 node4\" meta provides=unfencing\n")
	c.write("slow-stop", 0o644, "0")
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "location home svc 1: node3")
	if promotable {
		c.write("ocf/test/database", 0o755, strings.ReplaceAll(markedDatabaseAgent, "@DIR@", c.dir))
		c.run(1, "crm -w resource stop svc")
		c.run(1, "crm -F configure delete home spare far svc")
		c.run(1, "crm_attribute -N node4 -n master-svc -v 200")
		c.run(1, "crm_attribute -N node1 -n master-svc -v 100")
		c.loadConfig(1, "primitive svc ocf:test:database\nclone copies svc meta promotable=true")
	}
	c.awaitIdle(1)
	c.awaitService(4)
	return c
}

// checkNode4IsNotUnfencedUnderOldCopy fails the test if node4 was unfenced too early, while it still ran the old copy
// of the service.
func (c *cluster) checkNode4IsNotUnfencedUnderOldCopy() {
	c.t.Helper()
	c.pause(12 * time.Second)
	c.t.Logf("the switch did:\n%sthe agent did:\n%s", c.read("ports.log"), c.read("actions.log"))
	c.t.Log(c.try(1, "crm_mon -1"))
	c.t.Log("active on", c.activeNodes(), "with disks on", c.matching("fabric-*"))
	for line := range strings.Lines(c.read("ports.log")) {
		if strings.Contains(line, " on node4 ") && strings.Contains(line, "active-node4") {
			c.t.Errorf("the old copy on node4 has regained its disks: %s", line)
		}
	}
}

// This test checks that a fenced remote node stays cut off from its disks after the cluster stack has restarted on
// all cluster nodes. Before the restart, node4 is cut off and its service is recovered on node1. The old copy of
// the service still runs on node4, and must not regain the disks.
func TestRemoteNodeStaysFencedAfterColdStart(t *testing.T) {
	for title, tc := range map[string]struct{ promotable, maintenance, restart bool }{
		"control with a primitive in maintenance": {false, true, true},
		"control without a restart":               {true, true, false},
		"promoted instance in maintenance":        {true, true, true},
		"primitive without maintenance":           {false, false, true},
	} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, tc.promotable)
			c.run(1, "stonith_admin --fence node4")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			c.write("ports.log", 0o644, "")
			c.write("actions.log", 0o644, "")
			if tc.maintenance {
				c.loadConfig(1, "property maintenance-mode=true")
				c.awaitIdle(1)
			}
			if tc.restart {
				c.stop(3, 2, 1)
				c.start(1, 2, 3)
				c.awaitOnline(1, 2, 3)
				c.awaitIdle(1)
			}
			c.loadConfig(1, "property maintenance-mode=false")
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}

// This test checks that a fenced remote node stays cut off from its disks after a merge. Node4 runs the service,
// and node3 runs the connection to node4. The network separates both nodes from the majority, which fences them
// and recovers the service. An administrator makes the service unmanaged, and the network heals. The old copy of
// the service on node4 must not regain the disks.
func TestRemoteNodeStaysFencedAfterMerge(t *testing.T) {
	for title, tc := range map[string]struct{ promotable, unmanaged bool }{
		"control with a primitive":     {false, true},
		"control with a managed clone": {true, false},
		"promoted instance":            {true, true},
	} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, tc.promotable)
			c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op start timeout=3s op monitor interval=10s\n"+
				"location holder node4 100: node3\nproperty no-quorum-policy=freeze")
			c.awaitOutput(1, "crm_resource --locate -r node4", "node3")
			c.awaitIdle(1)
			c.awaitService(4)
			c.dropPackets("ip daddr 127.0.0.14 tcp flags syn")
			c.disconnectNode3()
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if tc.unmanaged {
				c.run(1, "crm resource unmanage svc")
				c.awaitIdle(1)
			}
			c.write("ports.log", 0o644, "")
			c.write("actions.log", 0o644, "")
			c.heal()
			c.awaitOnline(1, 2, 3)
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}

// This test checks that the remote-cut-off marker of a fenced remote node is removed once that node has rebooted.
// If the marker remained, the cluster would refuse to connect to the node after the next cold start in maintenance
// mode.
func TestRebootedRemoteNodeIsNoLongerCutOff(t *testing.T) {
	c := remoteFabricCluster(t, false)
	c.run(1, "stonith_admin --fence node4")
	c.awaitCreation("active-node1")
	c.awaitOutput(1, "cibadmin -Q -o nodes", "remote-cut-off")
	c.awaitIdle(1)
	c.powerOff(4)
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.run(1, "crm_resource --cleanup -r node4")
	c.awaitService(4)
	c.loadConfig(1, "property maintenance-mode=true")
	c.awaitIdle(1)
	if nodes := c.run(1, "cibadmin -Q -o nodes"); strings.Contains(nodes, "remote-cut-off") {
		t.Errorf("node4 still counts as cut off:\n%s", nodes)
	}
	c.stop(3, 2, 1)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property maintenance-mode=false")
	c.awaitOutput(1, "crm_resource --locate -r svc", "node4")
	c.awaitIdle(1)
	c.awaitService(4)
}
