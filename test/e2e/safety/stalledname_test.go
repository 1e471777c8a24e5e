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

// restartCIBDaemonDuringStall restarts cibd on node3 cleanly, and suspends that node's messagingd just after cibd has
// joined its CPG group. This stall lasts 2.5 s if the argument "long" is true, and 0.5 s otherwise. The function's
// other pauses serve only to make the stall begin at the right moment. The token timeout must be long enough that node3
// stays in the ring.
func (c *cluster) restartCIBDaemonDuringStall(long bool) {
	c.signal(3, "cibd", syscall.SIGTERM)
	// While messagingd is suspended, cibd's request to join the CPG group stays unread in the socket.
	c.signalProcesses(3, "messagingd", syscall.SIGSTOP)
	c.startDaemons(3, "cibd")
	c.pause(600 * time.Millisecond)
	c.signalProcesses(3, "cibd", syscall.SIGSTOP)
	c.signalProcesses(3, "messagingd", syscall.SIGCONT)
	c.pause(200 * time.Millisecond)
	c.signalProcesses(3, "messagingd", syscall.SIGSTOP)
	c.signalProcesses(3, "cibd", syscall.SIGCONT)
	c.pause(map[bool]time.Duration{true: 2500 * time.Millisecond, false: 500 * time.Millisecond}[long])
	c.signalProcesses(3, "messagingd", syscall.SIGCONT)
}

// This test checks that a failed service is recovered although messagingd has stalled briefly while cibd was
// starting on the service's node. The stall is shorter than the token timeout, so the membership does not change.
func TestRecoveryWorksAfterMessagingStallAtStartup(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		c.start(1, 2)
		c.awaitOnline(1, 2)
		c.startWithSeparateDaemon(3, "cibd")
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+service+" op monitor interval=1s"+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)

		c.restartCIBDaemonDuringStall(faulty)
		c.pause(8 * time.Second)
		t.Log("the name lookup has failed:", strings.Contains(c.read("node3.log"), "cannot determine the name"))
		c.check(os.Remove(c.path("active-node3")))
		for began := time.Now(); len(c.activeNodes()) == 0; c.pause(200 * time.Millisecond) {
			if time.Since(began) > 75*time.Second {
				t.Fatalf("the service is still down after 75 s and %d fencings:\n%s", c.fencings(), c.run(1, "crm_mon -1"))
			}
		}
		if c.fencings() > 0 {
			t.Errorf("a healthy node was fenced:\n%s", c.run(1, "crm_mon -1"))
		}
	})
}
