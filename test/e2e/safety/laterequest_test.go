// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a reboot request is not satisfied by a reboot that happened before the request. The cluster
// fences the isolated node3, which boots again before the fence agent has returned. An administrator then requests a
// reboot of node3 while that agent is still running. In the control case, the request comes after the agent has
// returned. The command must not succeed unless the fence device has run again.
func TestRebootRequestIsNotConfirmedByEarlierReboot(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)
		c.write("hold-fencing", 0o644, "")
		c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
		c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
		c.awaitText("fencing.log", "fenced")
		c.powerOff(3) // The fake fence device only logs its calls, so the test has to cut the power.
		c.start(3)
		c.awaitOutput(3, "crm_mon -1", "WITHOUT quorum")
		if !faulty {
			c.check(os.Remove(c.path("hold-fencing")))
			c.awaitService(1, 2)
		}

		before, result := c.fencings(), make(chan error, 1)
		go func() {
			_, err := c.try(1, "stonith_admin --reboot node3")
			result <- err
		}()
		c.awaitOutput(1, "stonith_admin --history node3 -V", "stonith_admin")
		if faulty {
			c.heal()
			c.awaitOnline(1, 2, 3)
			c.check(os.Remove(c.path("hold-fencing")))
		}
		if err := <-result; err == nil && c.fencings() == before {
			t.Errorf("the command succeeded, but the device has not run since the request:\n%s%s",
				c.run(1, "stonith_admin --history node3 -V"), c.run(1, "crm_mon -1"))
		}
	})
}

// This test checks that a new fencing request is not merged with an earlier fencing if the target has rebooted since
// the earlier fencing began.
//
// Node3 crashes, and the cluster begins to fence it. Node3 boots again before the fence agent has returned, and
// joins the quorate ring, where it could take locks. Node3 is then isolated before its controller starts. A
// client, such as a lock manager, requests the fencing of node3 while the agent is still running. That request
// must not succeed unless the fence device has run again. In the control case, the request is made after the agent
// has returned.
func TestEarlierRebootDoesNotCountAsFencingOfRejoinedNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+service+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)
		c.write("hold-fencing", 0o644, "")
		c.powerOff(3)
		c.awaitText("fencing.log", "fenced")
		c.startDaemons(3, "messagingd")
		c.awaitOutput(1, "corosync-quorumtool -l", "node3")
		c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
		c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
		lab.Until(t, limit, "node3 leaves the ring", func() error {
			if out := c.run(1, "corosync-quorumtool -l"); strings.Contains(out, "node3") {
				return errors.New(out)
			}
			return nil
		})
		if !faulty {
			c.check(os.Remove(c.path("hold-fencing")))
			c.awaitService(1, 2)
		}

		before, result := c.fencings(), make(chan error, 1)
		go func() {
			_, err := c.try(1, "stonith_admin --reboot node3")
			result <- err
		}()
		c.awaitOutput(1, "stonith_admin --history node3 -V", "stonith_admin")
		c.check(os.RemoveAll(c.path("hold-fencing")))
		if err := <-result; err == nil && c.fencings() == before {
			t.Errorf("the command succeeded, but the boot that left the ring was never fenced:\n%s",
				c.run(1, "stonith_admin --history node3 -V"))
		}
	})
}
