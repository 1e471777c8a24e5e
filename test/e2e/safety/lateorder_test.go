// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that a paused controller discards a fencing command that has expired by the time the controller
// reads it. Another node has already fenced the target, and the target has rebooted.
func TestPausedControllerDropsExpiredFencingCommand(t *testing.T) {
	for title, sig := range map[string]syscall.Signal{"running": syscall.SIGCONT, "paused": syscall.SIGSTOP} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_reboot_timeout=3s
location device bmc 100: node2`)
			c.signalProcesses(2, "crmd", sig)
			c.powerOff(3)
			c.awaitText("outlets.log", "bmc reboot node3")
			c.start(3)
			c.pause(4 * time.Second)
			t.Logf("the service is active on %v", c.activeNodes())
			c.checkNoMoreSwitching(func() { c.signalProcesses(2, "crmd", syscall.SIGCONT) })
		})
	}
}
