// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// newFencingPair starts a two_node cluster with one fence device for each node. The service runs on node1. The
// argument "params" holds further parameters of the device that fences node1, and may continue with further lines of
// configuration.
func newFencingPair(t *testing.T, token, params string) *cluster {
	c := newCluster(t, 2, "token: "+token)
	for n := 1; n <= 2; n++ {
		c.write(name(n)+"/usr/sbin/fence_controller", 0o755, strings.ReplaceAll(controllerAgent, "@DIR@", c.dir))
	}
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, service+` meta priority=10
location home svc inf: node1
primitive fence-node2 stonith:fence_controller params hostname=node2 pcmk_host_list=node2
primitive fence-node1 stonith:fence_controller params hostname=node1 pcmk_host_list=node1 `+params)
	c.awaitService(1)
	c.awaitIdle(1)
	return c
}

// This test checks that a fencing delay protects node1 if node2 stops receiving its packets. Node1 is healthy and runs
// the service, so node2 must be fenced first, as it is if the packets are lost in both directions.
func TestFencingDelayProtectsNodeWhosePeerStopsReceiving(t *testing.T) {
	for title, delay := range map[string]string{
		"priority delay": "\nproperty priority-fencing-delay=15s",
		"device delay":   "pcmk_delay_base=15s",
		"head start":     "",
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				c := newFencingPair(t, "10000", delay)
				if faulty {
					c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
				} else {
					c.separateAddresses("127.0.0.11", "127.0.0.12")
				}
				c.awaitText("outlets.log", "reset")
				if log := c.read("outlets.log"); strings.Contains(log, "node1") {
					t.Errorf("the node that should survive was reset:\n%s", log)
				}
			})
		})
	}
}
