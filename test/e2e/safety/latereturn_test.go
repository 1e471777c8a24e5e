// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// returnAfterCanceledWait returns a five-node cluster in which node1 has rejoined late after a
// full restart. The function stops all nodes, starts node2, node3 and node4, and sets
// cancel_wait_for_all so that these three get quorum. It then starts node1. Node5 stays down.
//
// If the argument removes is true, the cluster begins with last_man_standing, and that option
// is removed from corosync.conf while the nodes are stopped. Otherwise, the cluster uses only
// wait_for_all throughout. The argument home is the node that the service prefers. The
// service's second choice is node2.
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

// This test checks that a node gets quorum when it joins a quorate ring, even if
// last_man_standing was removed from corosync.conf while the node was down. The service
// prefers that node, and must run there.
func TestNodeRejoinsAfterLastManStandingIsDisabled(t *testing.T) {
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

// This test checks that a crash of messagingd is harmless after last_man_standing has been
// removed and a node has rejoined late (see returnAfterCanceledWait). Four of the five nodes
// are in the ring when messagingd crashes on node2. Node2 must keep running the service, and
// must not be reset by its watchdog.
func TestMessagingCrashIsHarmlessAfterLastManStandingIsDisabled(t *testing.T) {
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
