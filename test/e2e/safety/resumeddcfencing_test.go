// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a DC that resumes after a pause does not repeat a fencing that its successor has completed.
// The DC's machine is paused while node2 reboots a lost remote node. The remote node boots and is connected again.
// The former DC resumes during the delay of its own fencing. The control case pauses a node that is not the DC.
func TestResumedDCDoesNotFenceRecoveredRemoteNode(t *testing.T) {
	t.Parallel()
	for title, paused := range map[string]int{"control": 3, "paused DC": 1} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive far-bmc stonith:fence_outlets params unit=far pcmk_host_list=node4
primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list="node1 node2 node3" pcmk_delay_base=30s
location far-runner far-bmc 100: node2`)
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "location holder node4 inf: node2\n"+
				"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=5s op start timeout=10s")
			c.awaitIdle(1)
			c.awaitService(4)

			c.write("stall-far", 0o644, "")
			c.powerOff(4)
			c.awaitText("calls.log", "far reboot node4")
			c.pause(time.Second)
			c.signalProcesses(paused, "", syscall.SIGSTOP)
			c.awaitOutput(2, "crm_mon -1", name(paused)+": UNCLEAN")
			c.check(os.Remove(c.path("stalled-far")))
			c.awaitText("outlets.log", "far reboot node4")
			c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
			c.awaitOutput(2, "crm_mon -1", "RemoteOnline: [ node4 ]")

			c.signalProcesses(paused, "", syscall.SIGCONT)
			lab.For(t, 10*time.Second, "the healthy remote node is not rebooted again", func() error {
				if log := c.read("outlets.log"); strings.Count(log, "far reboot node4") > 1 {
					return errors.New(log)
				}
				return nil
			})
		})
	}
}
