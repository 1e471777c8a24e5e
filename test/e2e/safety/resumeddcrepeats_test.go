// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// clusterWithFencedRemote starts a cluster whose remote node is fenced by the given devices. Node2 runs the device
// far-bmc, and the first action of that device stalls. The fencing of a cluster node has a delay of 30 s.
func clusterWithFencedRemote(t *testing.T, devices string) *cluster {
	t.Helper()
	c := outletCluster(t, `primitive far-bmc stonith:fence_outlets params unit=far pcmk_host_list=node4
primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list="node1 node2 node3" pcmk_delay_base=30s
location far-runner far-bmc 100: node2
`+devices)
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "location holder node4 inf: node2\n"+
		"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=5s op start timeout=10s")
	c.awaitIdle(1)
	c.awaitService(4)
	c.write("stall-far", 0o644, "")
	return c
}

// checkRemoteIsSparedAfterPause pauses a node until the other nodes have fenced the remote node and connected to it
// again. The argument lastAction is the action that ends the fencing. No outlet may be switched after the pause.
func (c *cluster) checkRemoteIsSparedAfterPause(paused int, lastAction string) {
	c.t.Helper()
	c.pause(time.Second)
	c.signalProcesses(paused, "", syscall.SIGSTOP)
	c.awaitOutput(2, "crm_mon -1", name(paused)+": UNCLEAN")
	c.check(os.Remove(c.path("stalled-far")))
	c.awaitText("outlets.log", lastAction)
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.awaitOutput(2, "crm_mon -1", "RemoteOnline: [ node4 ]")

	before := c.read("outlets.log")
	c.signalProcesses(paused, "", syscall.SIGCONT)
	lab.For(c.t, 10*time.Second, "no outlet of the healthy remote node is switched", func() error {
		if log := c.read("outlets.log"); log != before {
			return errors.New(log[len(before):])
		}
		return nil
	})
}

// This test checks that a DC that resumes after a pause does not continue a fencing level that its successor has
// completed. The remote node has two power supplies, and the DC is paused after the first one was switched off.
// The control case pauses a node that is not the DC.
func TestResumedDCDoesNotContinueCompletedFencingLevel(t *testing.T) {
	t.Parallel()
	for title, paused := range map[string]int{"control": 3, "paused DC": 1} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithFencedRemote(t, `primitive b stonith:fence_outlets params unit=b pcmk_host_list=node4
fencing_topology node4: b,far-bmc`)
			c.powerOff(4)
			c.awaitText("calls.log", "far off node4")
			c.checkRemoteIsSparedAfterPause(paused, "far on node4")
		})
	}
}

// This test checks that a DC that resumes after a pause does not repeat a fencing that its successor has completed.
// The DC's machine is paused while node2 reboots a lost remote node. The remote node boots and is connected again.
// The former DC resumes during the delay of its own fencing. The control case pauses a node that is not the DC.
func TestResumedDCDoesNotFenceRecoveredRemoteNode(t *testing.T) {
	t.Parallel()
	for title, paused := range map[string]int{"control": 3, "paused DC": 1} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithFencedRemote(t, "")
			c.powerOff(4)
			c.awaitText("calls.log", "far reboot node4")
			c.checkRemoteIsSparedAfterPause(paused, "far reboot node4")
		})
	}
}
