// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a fencing level is not completed after its target has rebooted and rejoined. Node3
// crashes, and the first of its two power strips is switched off. Node3 reboots on its second power supply, and
// rejoins during the delay of the second strip. The second strip must not switch node3 off, even if the DC runs
// that device and is paused when the delay ends.
func TestPausedControllerAbortsFencingLevelAfterTargetRejoins(t *testing.T) {
	withControl(t, func(t *testing.T, isPaused bool) {
		c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_map=node3:3
primitive b stonith:fence_outlets params unit=b pcmk_host_map=node3:3 pcmk_delay_base=10s
location device b 100: node1
fencing_topology node3: a,b`)
		c.powerOff(3)
		c.awaitText("node1.log", "delay=10s")
		began := time.Now()
		if isPaused {
			c.signalProcesses(1, "crmd", syscall.SIGSTOP)
		}
		c.start(3)
		c.pause(11*time.Second - time.Since(began))
		t.Logf("before the controller continues:\n%s%s", c.read("outlets.log"), c.run(2, "crm_node -l"))
		c.signalProcesses(1, "crmd", syscall.SIGCONT)
		c.pause(4 * time.Second)
		if log := c.read("outlets.log"); strings.Contains(log, "b off 3") {
			t.Errorf("the rebooted node3 lost its second supply after it had returned:\n%s%s", log,
				c.run(1, "stonith_admin --history node3 --verbose"))
		}
	})
}

// This test checks that node3 is not fenced if an administrator deletes its "terminate" attribute during the
// fencing delay. This must hold even if the DC runs the fence device and is paused when the delay ends.
func TestDeletingTerminateAttributeCancelsFencingOnPausedDC(t *testing.T) {
	withControl(t, func(t *testing.T, isPaused bool) {
		c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=7s
location device bmc 100: node1`)
		c.run(2, "crm_attribute --node node3 --lifetime reboot --name terminate --update true")
		c.awaitText("node1.log", "delay=7s")
		began := time.Now()
		if isPaused {
			c.signalProcesses(1, "crmd", syscall.SIGSTOP)
		}
		c.run(2, "crm_attribute --node node3 --lifetime reboot --name terminate --delete")
		if took := time.Since(began); took > 5*time.Second {
			t.Fatalf("the attribute was deleted too late, after %v", took)
		}
		c.pause(8*time.Second - time.Since(began))
		c.checkNoMoreSwitching(func() { c.signalProcesses(1, "crmd", syscall.SIGCONT) })
		if log := c.read("outlets.log"); strings.Contains(log, "node3") {
			t.Errorf("node3 was reset:\n%s", log)
		}
	})
}
