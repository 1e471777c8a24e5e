// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test isolates a node on which a promotion is waiting for its start delay. Fencing is disabled, so the majority
// promotes another instance. The isolated node must cancel its promotion, even if its executor has restarted earlier.
func TestIsolatedNodeCancelsRepeatedPromotion(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, noFencing+hookedService+"op promote start-delay=20s\nclone db svc meta promotable=true")
			c.setPromotionScore(3, "100")
			c.awaitOutput(1, "cibadmin --query --scope status", `operation_key="svc_promote_0"`)
			if fault == "crash" {
				handoverFaults[fault](c)
				c.awaitText("node3.log", "the executor restarted")
			}
			c.pause(time.Second)
			c.loadConfig(1, hookedService+"op promote start-delay=0")
			c.setPromotionScore(1, "10")
			c.write("hook-promote-node3", 0o644, "[ ! -e promoted-node1 ] || touch both-promoted")
			c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
			c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
			c.awaitCreation("promoted-node1")
			lab.Until(t, limit, "node3 stops its instance", c.fileContains("actions.log", "stop node3"))
			if c.hasFile("both-promoted") {
				t.Error("node3 promoted its instance after it had lost quorum and node1 had been promoted")
			}
		})
	}
}
