// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a node is not fenced while it is being removed from the cluster. Node4 has shut down
// cleanly and has a standby attribute. An administrator runs "crm_node --remove node4" on one of the remaining
// nodes. On that node, a daemon is down, pauses or crashes, which delays or prevents the deletion of node4's entry
// from the CIB.
func TestNodeWithAttributesIsNotFencedDuringRemoval(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "cibd is down", "crmd pauses", "crmd crashes"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithStoppedNode4(t)
			c.run(1, "crm node standby node4")
			c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
			c.run(1, "corosync-cfgtool -R")
			c.awaitIdle(1)
			dc := c.currentDC()
			admin := dc%3 + 1
			third := admin%3 + 1
			switch {
			case fault == "cibd is down":
				c.stop(admin)
				c.startWithSeparateDaemon(admin, "cibd")
				c.awaitOnline(1, 2, 3)
				c.awaitIdle(dc)
				c.signal(admin, "cibd", syscall.SIGKILL)
			case strings.HasPrefix(fault, "crmd"):
				// The controller on the administrator's node must fail after it has sent its message about the
				// removal, but before that message is delivered. To get this timing, stall message delivery by
				// suspending messagingd on another node.
				c.signalProcesses(third, "messagingd", syscall.SIGSTOP)
			}
			done := make(chan struct{})
			go func() {
				defer close(done)
				out, err := c.try(admin, "crm_node --force --remove node4")
				t.Logf("crm_node printed %q (error: %v)", out, err)
			}()
			if strings.HasPrefix(fault, "crmd") {
				c.pause(500 * time.Millisecond)
				c.signalProcesses(admin, "crmd", syscall.SIGSTOP)
				c.signalProcesses(third, "messagingd", syscall.SIGCONT)
				c.pause(3 * time.Second)
				c.signalProcesses(admin, "crmd", map[bool]syscall.Signal{true: syscall.SIGCONT, false: syscall.SIGKILL}[fault == "crmd pauses"])
			}
			c.pause(5 * time.Second)
			if fault == "cibd is down" {
				c.startDaemons(admin, "cibd")
			}
			<-done
			if c.fencings() > 0 {
				t.Errorf("fenced: %q\n%s", c.read("fencing.log"), c.run(dc, "cibadmin --query --scope nodes"))
				for line := range strings.Lines(c.read(name(dc) + ".log")) {
					if strings.Contains(line, "node4") && strings.Contains(line, "fenc") {
						t.Log(line)
					}
				}
			}
		})
	}
}
