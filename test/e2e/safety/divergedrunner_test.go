// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a node with a diverged CIB does not fence a peer through the wrong outlet of a power
// strip. Only node2 is allowed to run the fence device. A network outage isolates node2 and node3. The majority
// partition then corrects node3's outlet number in the device's configuration. Node2 rejoins while its CIB daemon
// is down. Node3 must be fenced through the correct outlet, even if node2 has raised the version of its own CIB by
// writing to it during the outage.
func TestNodeWithDivergedCIBFencesThroughCorrectOutlet(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBsOf(t, 5, powerStrip("a", "a", 4)+"location reach a rule -inf: #uname ne node2\n"+
			"property no-quorum-policy=freeze\n"+service+preferNode3+"\nlocation spare svc 50: node4")
		c.awaitService(3)
		c.cutOffFromPeers(2)
		c.cutOffFromPeers(3)
		c.awaitOutput(1, "crm_mon -1", "node3: UNCLEAN")
		c.awaitOutput(2, "crm_mon -1", "WITHOUT quorum")
		c.loadConfig(1, powerStrip("a", "a", 3))
		for i := 0; faulty && i < 2; i++ {
			c.run(2, fmt.Sprintf("crm_attribute -N node2 -n note -v %d", i))
		}
		c.signal(2, "cibd", syscall.SIGTERM)
		c.inNamespace("nft", "flush table ip test; add rule ip test in ip saddr 127.0.0.13 ip daddr != 127.0.0.13 drop; "+
			"add rule ip test in ip daddr 127.0.0.13 ip saddr != 127.0.0.13 drop")
		c.awaitText("node2.log", "device=a")
		c.pause(3 * time.Second)
		c.startDaemons(2, "cibd")
		c.awaitCreation("active-node4")
		if log := c.read("outlets.log"); !strings.Contains(log, "a reboot 3") {
			t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
		}
	})
}

// This test checks that a client's fencing request is not executed with an outdated outlet number. Only node2 is
// allowed to run the device. While node2 is isolated, the majority corrects the outlet of node3. Node2 rejoins
// while its CIB daemon is down, and must then refuse to run the device.
func TestNodeWithDivergedCIBRefusesManualFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, powerStrip("a", "a", 4)+"location reach a rule -inf: #uname ne node2")
		c.cutOffFromPeers(2)
		c.awaitOutput(1, "crm_mon -1", "node2: UNCLEAN")
		c.awaitOutput(2, "crm_mon -1", "WITHOUT quorum")
		c.loadConfig(1, powerStrip("a", "a", 3))
		for i := 0; faulty && i < 2; i++ {
			c.run(2, fmt.Sprintf("crm_attribute -N node2 -n note -v %d", i))
		}
		c.signal(2, "cibd", syscall.SIGTERM)
		c.heal()
		c.pause(4 * time.Second)
		_, err := c.try(1, "stonith_admin --reboot node3")
		if log := c.read("outlets.log"); strings.Contains(log, "a reboot 4") {
			t.Errorf("the request ended with the error %v after: %s", err, log)
		} else if !strings.Contains(c.read("node2.log"), "have different configurations") {
			t.Errorf("node2 did not refuse the order: %v", err)
		}
	})
}
