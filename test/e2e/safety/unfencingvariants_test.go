// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a partition without quorum does not unfence a remote node on request. A network split
// separates node3 and the remote node node4 from the majority. The majority cuts both nodes off from the disks,
// and recovers the service that ran on node4. An administrator on node3 still sees node4 online and asks to
// unfence it. The old copy of the service on node4 must not regain disk access.
func TestInquoratePartitionDoesNotUnfenceRemoteNode(t *testing.T) {
	for title, asks := range map[string]bool{"control": false, "request": true} {
		t.Run(title, func(t *testing.T) {
			c := portCluster(t, "", "primitive fabric stonith:fence_port params unit=fabric "+
				"pcmk_host_list=\"node1 node2 node3 node4\" meta provides=unfencing\n")
			c.write("slow-stop", 0o644, "0")
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op start timeout=3s op monitor interval=10s\n"+
				"location holder node4 100: node3")
			c.awaitOutput(1, "crm_resource --locate -r node4", "node3")
			c.awaitIdle(1)
			c.awaitService(4)
			c.write("slow-stop", 0o644, "100")
			c.write("actions.log", 0o644, "")
			c.dropPackets("ip daddr 127.0.0.14 tcp flags syn")
			c.disconnectNode3()
			c.awaitText("actions.log", "start node1")
			c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
			t.Log(c.run(3, "crm_mon -1"))
			if asks {
				t.Log(c.try(3, "stonith_admin --unfence node4"))
			}
			c.pause(time.Second)
			if c.hasFile("fabric-node4") && c.hasFile("active-node4") && c.hasFile("active-node1") {
				t.Errorf("node4 has its disk again, and the service also runs on node1:\n%s", c.read("ports.log"))
			}
		})
	}
}

// This test checks that a node without quorum does not unfence itself on request, even after a refresh. Node3 has
// lost quorum and disk access, but its service keeps running because of no-quorum-policy=freeze. An administrator
// on node3 refreshes the service, and asks to unfence node3 while the slow probe is still running.
func TestInquorateNodeDoesNotUnfenceItselfAfterRefresh(t *testing.T) {
	for title, refreshes := range map[string]bool{"control": false, "refresh": true} {
		t.Run(title, func(t *testing.T) {
			c := portCluster(t, "", portDevice("fabric", "")+"property no-quorum-policy=freeze\n")
			c.disconnectNode3()
			c.awaitText("actions.log", "start node1")
			c.awaitOutput(3, "crm_mon -1", "WITHOUT quorum")
			c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
			c.write("slow-monitor", 0o644, "10")
			if refreshes {
				c.run(3, "crm_resource --refresh -r svc -N node3")
			}
			c.pause(2 * time.Second)
			t.Log(c.try(3, "stonith_admin --unfence node3"))
			c.checkNode3StaysCutOff("fabric", time.Second)
		})
	}
}
