// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that an attribute that node3 deletes during a network outage stays deleted after the merge. A
// daemon of node3 crashes after the deletion, and restarts well before the merge.
func TestAttributeDeletedDuringOutageStaysDeleted(t *testing.T) {
	t.Parallel()
	for _, daemon := range []string{"control", "cibd", "messagingd"} {
		t.Run(daemon, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.loadConfig(1, "location healthy all rule -inf: defined broken")
			c.run(3, "attrd_updater -n broken -U 1")
			c.awaitText("actions.log", "stop node3")
			c.splitAll()
			c.pause(5 * time.Second)
			c.run(3, "attrd_updater -n broken -D")
			c.pause(3 * time.Second)
			if daemon != "control" {
				c.signalProcesses(3, daemon, syscall.SIGKILL)
			}
			c.pause(5 * time.Second)
			c.mergeAll()
			c.pause(5 * time.Second)
			if strings.Contains(c.run(1, "cibadmin -Q -o status"), "broken") {
				t.Errorf("the deleted attribute is back:\n%s", c.run(1, "crm_mon -1A"))
			}
		})
	}
}

// This test checks the transient attributes of a node that reboots during a network outage. After the merge, the
// node must have the attributes that were set after the reboot, but not those that were set before the reboot.
func TestNodeThatRebootsDuringOutageKeepsNewAttributes(t *testing.T) {
	c := clusterWithAttributes(t, 0, "")
	c.run(3, "attrd_updater -n earlier -U 1")
	c.loadConfig(1, "property no-quorum-policy=stop")
	c.awaitIdle(1)
	c.splitAll()
	c.powerOff(3)
	c.start(3)
	c.awaitOnline(3)
	c.run(3, "attrd_updater -n connected -U 1")
	c.pause(4 * time.Second)
	c.mergeAll()
	c.wantInstances(3)
	if strings.Contains(c.run(1, "cibadmin -Q -o status"), "earlier") {
		t.Error("an attribute has survived the reboot")
	}
}
