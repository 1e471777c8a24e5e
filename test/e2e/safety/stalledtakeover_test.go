// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"testing"
	"time"
)

// This test checks that a new DC accepts the fencing of the former DC. The device switches the DC off after 45 s, and
// its agent succeeds. The ring then waits for the former DC, which delays the agent's result.
func TestFencingOfDCIsNotRepeatedAfterStalledRing(t *testing.T) {
	c := newLongTokenCluster(t, 1)
	c.loadConfig(1, "location runner switch inf: node2")
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	c.run(2, "crm_attribute -N node1 -l reboot -n terminate -v true")
	c.awaitText("fencing.log", "fenced")
	c.pause(45 * time.Second)
	c.dropPackets("ip daddr 127.0.0.11")
	c.powerOff(1)
	c.check(os.Remove(c.path("hold-fencing")))
	c.pause(25 * time.Second)
	c.awaitService(2, 3)
	if n := c.fencings(); n != 1 {
		t.Errorf("node1 was fenced %d times, want once:\n%s", n, c.run(2, "stonith_admin --history node1 -V"))
	}
}
