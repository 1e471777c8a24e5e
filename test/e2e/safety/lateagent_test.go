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

// This test pauses the controller briefly before it starts a fence agent. The pause must not cause the agent to be
// killed. The agent needs 5 s, and has a timeout of 7 s. Because of the pause, the controller notices the end of the
// fencing delay 1 s late. The agent must still be allowed to finish, because a fence device might act even after its
// agent has been killed.
func TestShortPauseDoesNotKillFenceAgent(t *testing.T) {
	withControl(t, func(t *testing.T, isPaused bool) {
		c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=3s pcmk_reboot_timeout=7s
location device bmc 100: node1`)
		c.write("stall-bmc", 0o644, "")
		c.powerOff(3)
		c.awaitText("node1.log", "delay=3s")
		if isPaused {
			c.pause(2 * time.Second)
			c.signalProcesses(1, "crmd", syscall.SIGSTOP)
			c.pause(2 * time.Second)
			c.signalProcesses(1, "crmd", syscall.SIGCONT)
		}
		c.awaitCreation("stalled-bmc")
		c.pause(5 * time.Second)
		if err := os.Remove(c.path("stalled-bmc")); err != nil {
			t.Fatal(err)
		}
		c.awaitService(1)
		if calls := c.read("calls.log"); strings.Count(calls, "bmc reboot") != 1 {
			t.Errorf("the device was told to reboot node3 more than once:\n%s%s", calls, c.run(1, "stonith_admin --history node3 --verbose"))
		}
	})
}
