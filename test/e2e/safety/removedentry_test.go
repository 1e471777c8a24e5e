// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that the acknowledged removal of a node survives a power loss. Node4 has left the cluster, and
// crm_node removes its entry while the cibd of node3 hangs. All nodes then lose power. Node3 starts first, and an
// administrator changes two options there before the other nodes start. In the control case, cibadmin removes the
// entry instead of crm_node.
func TestRemovalOfNodeSurvivesBlackout(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 4)
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
		}
		c.start(1, 2, 4) // Start node3 last to keep it from becoming the DC.
		c.awaitOnline(1, 2, 4)
		c.start(3)
		c.awaitOnline(1, 2, 3, 4)
		c.loadConfig(1, fenceDevice)
		c.awaitIdle(1)
		c.stop(4)
		c.awaitOnline(1, 2, 3)
		c.editNodeList([]string{"node {\nname: node4\nnodeid: 4\nring0_addr: 127.0.0.14\n}\n", ""}, 3, 2, 1)
		c.run(1, "corosync-cfgtool -R")
		c.awaitIdle(1)
		c.pause(2 * time.Second)
		isListed := func() bool { return strings.Contains(c.run(1, "cibadmin --query --scope nodes"), "node4") }
		if !isListed() {
			t.Fatal("the entry is gone before its removal")
		}

		c.signalProcesses(3, "cibd", syscall.SIGSTOP)
		if faulty {
			c.run(1, "crm_node --force --remove node4")
		} else {
			c.run(1, "cibadmin --delete --xpath //nodes/node[@uname='node4']")
		}
		if isListed() {
			t.Fatal("the entry was not removed")
		}
		c.pause(2 * time.Second)
		c.powerOff(1, 2, 3)

		c.start(3)
		c.awaitOutput(3, "crm_attribute --force --name cluster-delay --update 5min", "")
		c.run(3, "crm_attribute --name batch-limit --update 10")
		c.start(1, 2)
		c.awaitOnline(1, 2, 3)
		c.pause(8 * time.Second)
		if isListed() {
			t.Errorf("the entry of node4 is back; fenced: %q; discarded: %q\n%s",
				c.read("fencing.log"), c.run(1, "cib discarded"), c.run(1, "crm_mon -1"))
		}
	})
}
