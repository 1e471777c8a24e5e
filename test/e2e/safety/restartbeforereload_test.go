// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"time"
)

// clusterWithQuorumDisk starts two nodes with a quorum disk, and runs the service on node2. If the argument "grows" is
// true, it then adds a third node to each corosync.conf, but does not reload the files. Finally, it stops node1. The
// nodes run the programs in the directory bin, or the programs under test if bin is empty.
func clusterWithQuorumDisk(t *testing.T, bin, fencing string, grows bool) *cluster {
	c := newCluster(t, 3, "token: 3000")
	c.bin = cmp.Or(bin, c.bin)
	const file = "/etc/corosync/corosync.conf"
	c.write("quorum-disk", 0o600, strings.Repeat("\x00", 2<<20))
	full := strings.Replace(c.read(name(1)+file), "provider: corosync_votequorum\n",
		"provider: corosync_votequorum\ndevice {\nmodel: disk\nvotes: 1\ndisk {\npath: /quorum-disk\n}\n}\n", 1)
	short := strings.Replace(full, "node {\nname: node3\nnodeid: 3\nring0_addr: 127.0.0.13\n}\n", "", 1)
	for n := 1; n <= 2; n++ {
		c.write(name(n)+file, 0o644, short)
		c.check(os.Link(c.path("quorum-disk"), c.path(name(n), "quorum-disk")))
	}
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fencing+service+" op stop timeout=90s\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	for n := 1; grows && n <= 2; n++ {
		c.write(name(n)+file, 0o644, full)
	}
	c.stop(1)
	c.pause(12 * time.Second)
	c.awaitService(2)
	c.write("actions.log", 0o644, "")
	return c
}

// This test checks that node2 keeps its service if node1 restarts with a longer nodelist that node2 has not
// reloaded yet. Node2 is healthy and can reach the quorum disk throughout.
func TestPeerKeepsQuorumWhileNodelistsDiffer(t *testing.T) {
	withControl(t, func(t *testing.T, grows bool) {
		c := clusterWithQuorumDisk(t, "", fenceDevice, grows)
		c.start(1)
		c.pause(15 * time.Second)
		t.Log(c.try(1, "corosync-quorumtool -s"))
		if strings.Contains(c.read("actions.log"), "stop node2") {
			t.Errorf("the healthy service on node2 was stopped:\n%s", c.read("actions.log"))
		}
	})
}

// This test checks that no watchdog resets a node if node1 restarts with a longer nodelist that node2 has not
// reloaded yet. The service on node2 is slow to stop.
func TestNoNodeIsResetWhileNodelistsDiffer(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, grows bool) {
		c := clusterWithQuorumDisk(t, bin, "property stonith-watchdog-timeout=10s\n", grows)
		c.write("slow-stop", 0o644, "20")
		c.start(1)
		c.pause(30 * time.Second)
		t.Log(c.try(1, "corosync-quorumtool -s"))
		t.Log(c.try(2, "crm_mon -1"))
		for n := 1; n <= 2; n++ {
			if strings.Contains(c.read(name(n)+".log"), resetMessage) {
				t.Errorf("%s was reset:\n%s", name(n), c.read("actions.log"))
			}
		}
	})
}

// This test checks that the service runs on exactly one node after node1 has restarted with a longer nodelist that
// node2 has not reloaded yet. The service prefers node1, and both nodes are healthy.
func TestServiceRunsOnceWhileNodelistsDiffer(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, grows bool) {
		c := clusterWithQuorumDisk(t, bin, "property stonith-watchdog-timeout=10s\n", grows)
		c.loadConfig(2, "location better svc 1000: node1")
		c.start(1)
		c.pause(30 * time.Second)
		t.Log(c.try(2, "crm_mon -1rf"))
		wasReset := strings.Contains(c.read("node1.log")+c.read("node2.log"), resetMessage)
		if active := c.activeNodes(); len(active) != 1 || wasReset {
			t.Errorf("the service runs on %v, and a node was reset = %t:\n%s", active, wasReset, c.read("actions.log"))
		}
	})
}
