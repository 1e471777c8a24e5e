// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// returnAfterCanceledWait stops five nodes, starts node2, node3 and node4, and cancels their wait for the others. It then
// starts node1. Node5 stays down. If removes is set, last_man_standing is removed from the files during the stop. Otherwise
// the cluster has only wait_for_all throughout. The service prefers the node home, and otherwise runs on node2.
func returnAfterCanceledWait(t *testing.T, bin, fencing string, home int, removes bool) *cluster {
	options := map[bool]string{true: "last_man_standing: 1\n", false: "wait_for_all: 1\n"}[removes]
	c := newCluster(t, 5)
	c.bin = bin
	c.editNodeList([]string{votequorumLine, votequorumLine + options}, 1, 2, 3, 4, 5)
	c.start(1, 2, 3, 4, 5)
	c.awaitOnline(1, 2, 3, 4, 5)
	c.loadConfig(1, fencing+service+"\nlocation home svc 100: "+name(home)+"\nlocation fallback svc 50: node2")
	c.awaitService(home)
	if fencing == watchdogsOnly {
		c.awaitWatchdogRecords(1, 2, 3, 4, 5)
	}
	c.stop(5)
	c.stop(1)
	c.awaitService(2)
	c.stop(4, 3, 2)
	c.editNodeList([]string{"last_man_standing: 1\n", ""}, 1, 2, 3, 4, 5)
	c.start(2, 3, 4)
	c.awaitOutput(2, "crm_node -p", "node3")
	c.awaitOutput(2, "crm_node -p", "node4")
	c.run(2, "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
	c.awaitService(2)
	c.start(1)
	c.awaitOnline(1, 2, 3, 4)
	return c
}

// This test checks that a node which returns after last_man_standing has been removed shares the quorum of the ring that
// it joins, and that the service which prefers that node runs.
func TestLateNodeAfterRemovalOfLastManStandingHasQuorum(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	t.Parallel()
	for title, fencing := range map[string]string{"power": strings.Replace(fenceDevice, "node4", "node4 node5", 1), "watchdog": watchdogsOnly} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, removes bool) {
				c := returnAfterCanceledWait(t, bin, fencing, 1, removes)
				c.logStatusAtEnd(2)
				c.awaitService(1)
				if !c.hasQuorum(1) {
					t.Errorf("node1 has no quorum in a ring of four of five nodes; node2 has quorum: %t", c.hasQuorum(2))
				}
			})
		})
	}
}

// This test checks that a crash of messagingd is harmless after such a return. Four of five nodes are in the ring, and
// none has last_man_standing. Node2 runs the service, and must keep it without being reset by its watchdog.
func TestMessagingCrashAfterRemovalOfLastManStandingResetsNoNode(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, removes bool) {
		c := returnAfterCanceledWait(t, bin, watchdogsOnly, 2, removes)
		c.pause(5 * time.Second)
		c.signalProcesses(2, "messagingd", syscall.SIGKILL)
		c.pause(25 * time.Second)
		c.logStatusAtEnd(3)
		if strings.Contains(c.read("node2.log"), resetMessage) {
			t.Errorf("node2 was reset by its watchdog; node3 has quorum: %t", c.hasQuorum(3))
		}
		if !c.hasQuorum(2) {
			t.Error("node2 has no quorum")
		}
		c.check(c.runsOn(2)())
	})
}
