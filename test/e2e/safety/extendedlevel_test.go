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

// This test checks that a power outlet is not left off if a fencing level changes during a reboot. The level has
// two devices, a and b. While device a is switching its outlet off, the client that requested the reboot exits. An
// administrator then adds a third device to the level. Device a must still switch its outlet on again.
func TestPowerIsRestoredDespiteFencingLevelChange(t *testing.T) {
	for title, level := range map[string]string{"unchanged": "a,b", "extended": "a,b,c"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_map=node3:3
primitive b stonith:fence_outlets params unit=b pcmk_host_map=node3:3
primitive c stonith:fence_outlets params unit=c pcmk_host_map=node3:3
location runner a 100: node1
fencing_topology node3: a,b`)
			c.write("stall-a", 0o644, "")
			client := c.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
			c.awaitText("calls.log", "a off")
			c.check(client.Process.Signal(os.Interrupt))
			c.signalProcesses(2, "crmd", syscall.SIGKILL)
			c.loadConfig(1, "fencing_topology node3: "+level)
			c.pause(2 * time.Second)
			c.check(os.Remove(c.path("stalled-a")))
			c.pause(8 * time.Second)
			if log := c.read("outlets.log"); !strings.Contains(log, "a on") {
				t.Errorf("an outlet was left off:\n%s", log)
			}
		})
	}
}
