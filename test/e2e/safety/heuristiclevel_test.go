// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a fenced node stays cut off from its disks. The first device in the node's fencing level is a
// heuristic. The level cuts node3 off from its disks but does not power it off, so the old copy of the service keeps
// running on node3. The cluster stack on node3 then starts again in maintenance mode. The old copy of the service must
// not regain access to the disks.
func TestNodeStaysFencedIfFirstDeviceIsHeuristic(t *testing.T) {
	for title, level := range map[string]string{"control": "other,ping,disk", "fault": "ping,other,disk"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
				c.write(name(n)+"/usr/sbin/fence_heuristics_mock", 0o755, c.read("node1/usr/sbin/fence_outlets"))
			}
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, `primitive ping stonith:fence_heuristics_mock params unit=ping pcmk_host_list="node1 node2 node3"
primitive other stonith:fence_outlets params unit=other pcmk_host_list="node1 node2 node3"
primitive disk stonith:fence_outlets params unit=disk pcmk_host_list="node1 node2 node3" meta provides=unfencing
fencing_topology `+level+"\n"+service+preferNode3+"\nlocation spare svc 50: node1")
			c.awaitService(3)
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.signalProcesses(3, "", syscall.SIGKILL)
			c.awaitText("actions.log", "start node1")
			c.awaitIdle(1)
			t.Log(c.run(1, "cibadmin -Q --xpath //node_state[@id='3']"))
			c.run(1, "crm resource stop svc")
			c.awaitIdle(1)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.write("outlets.log", 0o644, "")
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.pause(6 * time.Second)
			t.Log(c.activeNodes(), c.read("outlets.log"))
			if strings.Contains(c.read("outlets.log"), "disk on node3") && c.hasFile("active-node3") {
				t.Errorf("node3 has regained its disks, and the service is active on %v", c.activeNodes())
			}
		})
	}
}

// This test checks that the service does not run twice after two nodes have fenced each other at a fabric switch.
// The service would run twice if each node unfenced itself. The first device in the fencing level is a heuristic.
func TestMutualFencingWithHeuristicDeviceDoesNotDuplicateService(t *testing.T) {
	for title, level := range map[string]string{"control": "other,ping,disk", "fault": "ping,other,disk"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2)
			for n := 1; n <= 2; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
				c.write(name(n)+"/usr/sbin/fence_heuristics_mock", 0o755, c.read("node1/usr/sbin/fence_outlets"))
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.NewReplacer("@DIR@", c.dir, ` on_target="1"`, "").Replace(statusAgent))
			}
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, `primitive ping stonith:fence_heuristics_mock params unit=ping pcmk_host_list="node1 node2"
primitive other stonith:fence_outlets params unit=other pcmk_host_list="node1 node2"
primitive disk stonith:fence_disk params pcmk_host_list="node1 node2" meta provides=unfencing
property stonith-timeout=10s
fencing_topology `+level+"\n"+service)
			c.awaitService(1, 2)
			c.awaitIdle(1)
			c.write("fencing.log", 0o644, "")
			c.write("hold-fencing", 0o644, "")
			c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
			c.dropPackets("ip saddr 127.0.0.12 ip daddr 127.0.0.11")
			c.awaitText("fencing.log", "begins off node1")
			c.awaitText("fencing.log", "begins off node2")
			c.check(os.Remove(c.path("hold-fencing")))
			c.pause(20 * time.Second)
			t.Log(c.activeNodes(), c.matching("key-*"), c.read("fencing.log"))
			if len(c.activeNodes()) == 2 && len(c.matching("key-*")) == 2 {
				t.Error("both nodes run the service and have the disks")
			}
		})
	}
}
