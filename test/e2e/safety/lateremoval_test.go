// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

const listedNode4 = "node {\nname: node4\nnodeid: 4\nring0_addr: 127.0.0.14\n}\n"

// clusterWithStoppedNode4 returns four nodes with fencing, of which node4 has shut down cleanly.
func clusterWithStoppedNode4(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
	}
	c.start(1, 2, 3, 4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.stop(4)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	return c
}

// currentDC returns the number of the node that is the DC.
func (c *cluster) currentDC() int {
	c.t.Helper()
	_, rest, _ := strings.Cut(c.run(1, "crm_mon -1"), "Current DC: node")
	return int(rest[0] - '0')
}

// This test removes a node and adds it again. The node must keep its new CIB entry, even if the DC processes the
// removal late. While the DC's controller is paused, an administrator removes node4 and defines node4 again with
// standby=on. Node4 must be in standby when it joins.
func TestLateRemovalDoesNotDeleteRecreatedNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithStoppedNode4(t)
		c.loadConfig(1, service+"\nlocation home svc 100: node4")
		c.awaitService(1, 2, 3)
		c.awaitIdle(1)
		dc := c.currentDC()
		admin := dc%3 + 1
		if faulty {
			c.signalProcesses(dc, "crmd", syscall.SIGSTOP)
		}
		c.run(admin, "crm_node --force --remove node4")
		c.run(admin, "crm configure node node4 attributes standby=on")
		if faulty {
			c.signalProcesses(dc, "crmd", syscall.SIGCONT)
		}
		c.awaitIdle(dc)
		c.start(4)
		c.awaitOutput(admin, "crmadmin --status node4", "S_NOT_DC")
		c.wantStandby(4)
	})
}

// This test checks that the removal of a node ignores the case of the node's name. A removal that reports success
// must delete the node's entry from the CIB. Otherwise the next cold start would fence the machine that has left
// the cluster.
func TestRemovalAcceptsAnySpellingOfNodeName(t *testing.T) {
	t.Parallel()
	for title, removal := range map[string]string{
		"control": "crm node delete node4", "crm": "crm node delete NODE4", "crm_node": "crm_node --force --remove NODE4",
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithStoppedNode4(t)
			c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
			c.run(1, "corosync-cfgtool -R")
			c.awaitIdle(1)
			out, err := c.try(1, removal)
			if err != nil {
				t.Logf("the removal was refused: %v", err)
				return
			}
			c.awaitIdle(1)
			if nodes := c.run(1, "cibadmin --query --scope nodes"); strings.Contains(nodes, "node4") {
				t.Errorf("%s succeeded and printed %q, but the entry remains:\n%s", removal, out, nodes)
			}
			c.stop(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.awaitOutput(1, "crm_mon -1", "Started")
			c.awaitIdle(1)
			if c.fencings() > 0 {
				t.Errorf("fenced after the restart: %q", c.read("fencing.log"))
			}
		})
	}
}

// This test checks that a command on a node with an outdated CIB does not bring back a removed node. Node4 is
// removed while node3 is stopped. During the next start of the cluster, an administrator runs "crm node ready
// --all" on node3 before any other node has started its cibd. In the control case, node3 stops only after the
// removal.
func TestCommandOnOutdatedNodeDoesNotRestoreRemovedNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithStoppedNode4(t)
		c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
		c.run(1, "corosync-cfgtool -R")
		c.awaitIdle(1)
		if faulty {
			c.stop(3)
		}
		c.run(1, "crm node delete node4")
		c.awaitIdle(1)
		if !faulty {
			c.stop(3)
		}
		c.stop(2, 1)
		c.startDaemons(1, "messagingd")
		c.startDaemons(2, "messagingd")
		c.start(3)
		c.awaitOutput(3, "crm_node -q", "1")
		c.awaitOutput(3, "cibadmin -Q", "switch")
		done := make(chan struct{})
		go func() {
			defer close(done)
			out, err := c.try(3, "crm node ready --all")
			t.Logf("crm printed %q (error: %v)", out, err)
		}()
		// Pause for a fixed time, because the test cannot observe when the command begins to wait for the other nodes'
		// CIB daemons.
		c.pause(2 * time.Second)
		for n := 1; n <= 2; n++ {
			c.startDaemons(n, strings.TrimPrefix(allDaemons, "messagingd,"))
		}
		<-done
		c.awaitOnline(1, 2, 3)
		c.awaitIdle(1)
		if nodes := c.run(1, "cibadmin --query --scope nodes"); strings.Contains(nodes, "node4") {
			t.Errorf("the removed node is back; fenced: %q\n%s\n%s", c.read("fencing.log"), nodes, c.run(1, "crm_mon -1"))
		}
	})
}
