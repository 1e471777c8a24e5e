// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that no healthy node is fenced when node3 loses most of its incoming packets. This must hold even if
// the messagingd of node2 has recently restarted. A restart resets the daemon's heartbeat sequence numbers to 1.
func TestPacketLossDoesNotFenceRecentlyRestartedPeer(t *testing.T) {
	for _, kind := range []string{"control", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000", "heartbeat_interval: 100")
			// Turn off segmentation offload, so that the packet filter sees each packet separately.
			c.inNamespace("ip", "link", "set", "lo", "gso_max_segs", "1")
			c.recordFenceTargets()
			c.start(1, 3)
			c.startWithSeparateDaemon(2, "messagingd")
			c.awaitOnline(1, 2, 3)
			c.pause(70 * time.Second) // Let the heartbeat sequence numbers grow large.
			if kind == "scenario" {
				// Drop ICMP errors about closed ports. Under systemd, the daemon's ports would stay open during a
				// restart.
				c.dropPackets("ip protocol icmp")
				c.signal(2, "messagingd", syscall.SIGTERM)
				c.startDaemons(2, "messagingd")
				c.pause(5 * time.Second)
				c.heal()
				c.awaitOnline(1, 2, 3)
			}
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			if c.fencings() > 0 {
				t.Skip("a node was fenced before the packet loss began")
			}
			c.write("actions.log", 0o644, "")
			c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13 numgen random mod 100 < 75")
			c.pause(30 * time.Second)
			for line := range strings.Lines(c.read("node3.log")) {
				if strings.Contains(line, "peer silent") {
					t.Log(line)
				}
			}
			if strings.Contains(c.read("actions.log"), "stop node1") {
				t.Error("the service on the healthy node1 was stopped")
			}
			fenced := c.read("fencing.log")
			t.Logf("fencings:\n%s", fenced)
			if strings.Contains(fenced, "node1") || strings.Contains(fenced, "node2") {
				t.Error("a healthy node was fenced")
			}
		})
	}
}

// recordFenceTargets makes the fence agent write the name of its target to fencing.log.
func (c *cluster) recordFenceTargets() {
	agent := strings.NewReplacer("@DIR@", c.dir, "case $(cat)", "input=$(cat)\ncase $input",
		"echo fenced", `echo "$input" | grep ^nodename=`).Replace(fenceAgent)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, agent)
	}
}

// This test checks that brief congestion does not cause the cluster to fence a node or stop a service. The whole
// network loses 70% of its packets for the duration of two token timeouts.
func TestBriefCongestionStopsNothing(t *testing.T) {
	for _, kind := range []string{"control with the latest release", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			if kind != "scenario" {
				c.bin = releasePrograms(t)
			}
			c.inNamespace("ip", "link", "set", "lo", "gso_max_segs", "1")
			c.recordFenceTargets()
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.dropPackets("ip protocol udp numgen random mod 100 < 70")
			c.pause(6 * time.Second)
			c.heal()
			c.pause(12 * time.Second)
			if actions := c.read("actions.log"); c.fencings() > 0 || strings.Contains(actions, "stop") {
				t.Errorf("fencings: %q, actions: %q", c.read("fencing.log"), actions)
			}
		})
	}
}
