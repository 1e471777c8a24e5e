// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a stop that succeeds on the DC does not count as failed because the ring cannot deliver its
// result. Two nodes use an arbitration server and the ring timeouts that are common on cloud machines. During the stop,
// node2 ceases to receive packets from node1. Only node2 may be fenced.
func TestSuccessfulStopDoesNotGetDCFencedWhileRingWaitsForPeer(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newClusterWithArbiter(t, 2, currentPrograms(t))
		c.editRingFiles("token: 3000", "token: 30000", 1, 2)
		for n := 1; n <= 2; n++ {
			c.write(name(n)+"/usr/sbin/fence_controller", 0o755, strings.ReplaceAll(controllerAgent, "@DIR@", c.dir))
		}
		c.startInOrder(c.bin, c.bin)
		c.loadConfig(1, service+`
location home svc inf: node1
primitive fence-node1 stonith:fence_controller params hostname=node1 pcmk_host_list=node1
primitive fence-node2 stonith:fence_controller params hostname=node2 pcmk_host_list=node2`)
		c.awaitService(1)
		c.awaitIdle(1)
		c.write("slow-stop", 0o644, "4")
		c.run(1, "crm resource stop svc")
		c.awaitText("actions.log", "stop node1")
		if faulty {
			c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
		} else {
			c.separateAddresses("127.0.0.11", "127.0.0.12")
		}
		lab.Until(t, 2*limit, "node2 is fenced", c.fileContains("outlets.log", "reset node2"))
		c.powerOff(2)
		c.pause(5 * time.Second)
		if active := c.activeNodes(); len(active) > 0 {
			t.Fatalf("the service was not stopped on %v", active)
		}
		if log := c.read("outlets.log"); strings.Contains(log, "node1") {
			t.Errorf("node1 was reset although its stop had succeeded:\n%s\n%s", log, c.read("actions.log"))
		}
	})
}
