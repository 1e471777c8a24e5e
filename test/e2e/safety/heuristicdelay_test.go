// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a fencing operation is canceled if the network partition ends in time. The fencing level
// consists of a heuristic device and a power switch with a delay. The partition ends during that delay. Only the
// heuristic device has run by then, and it does not affect the target, so the operation can still be canceled.
func TestFencingCanStillBeCanceledAfterHeuristicDeviceHasRun(t *testing.T) {
	for title, level := range map[string]string{"control": "power", "heuristic": "ping,power"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2)
			agent := strings.ReplaceAll(outletAgent, "@DIR@", c.dir)
			for n := 1; n <= 2; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, agent)
				c.write(name(n)+"/usr/sbin/fence_heuristics_mock", 0o755, agent)
			}
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, `primitive ping stonith:fence_heuristics_mock params unit=ping pcmk_host_list="node1 node2"
primitive power stonith:fence_outlets params unit=power pcmk_host_list="node1 node2" pcmk_delay_base="node1:20s;node2:15s"
fencing_topology `+level+"\n"+service)
			c.awaitService(1, 2)
			c.awaitIdle(1)
			c.write("outlets.log", 0o644, "")
			c.cutOffFromPeers(2)
			c.awaitText("node1.log", "Requesting fencing")
			c.pause(time.Second)
			c.heal()
			c.awaitOnline(1, 2)
			if log := c.read("outlets.log"); strings.Contains(log, "power") {
				t.Fatalf("the split ended too late:\n%s", log)
			}
			c.pause(17 * time.Second)
			if log := c.read("outlets.log"); strings.Contains(log, "power") {
				t.Errorf("a node was switched off after both nodes were online again:\n%s", log)
			}
		})
	}
}
