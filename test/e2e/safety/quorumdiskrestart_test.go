// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// quorumDiskCluster starts two nodes with a quorum disk and watchdog fencing. Node1 runs the service and is the
// leader of the disk. The argument diskSettings holds additional lines for the disk's section of corosync.conf.
func quorumDiskCluster(t *testing.T, bin, diskSettings, watchdogTimeout string) *cluster {
	c := newCluster(t, 2)
	c.bin = bin
	c.write("disk", 0o600, strings.Repeat("\x00", 2<<20))
	for n := 1; n <= 2; n++ {
		c.check(os.Symlink(c.path("disk"), c.path(name(n), "disk")))
	}
	c.editNodeList([]string{"two_node: 1", "device {\nmodel: disk\nvotes: 1\ndisk {\n" + diskSettings + "path: /disk\n}\n}"}, 1, 2)
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, "property stonith-watchdog-timeout="+watchdogTimeout+"\n"+service+"\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2)
	c.awaitText("node1.log", "became the leader of the quorum disk")
	c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      3")
	return c
}

// restartNode1ThenStopNode2 restarts the cluster stack on node1, and waits until node1 is
// online and runs the service. It then stops the stack on node2. If awaitsVote is true, the
// function first waits until node1 has the quorum disk's vote again.
func (c *cluster) restartNode1ThenStopNode2(awaitsVote bool) {
	c.stop(1)
	c.start(1)
	c.awaitOnline(1, 2)
	c.awaitService(1)
	if awaitsVote {
		c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
	}
	c.write("actions.log", 0o644, "")
	c.stop(2)
}

// This test checks that a rolling update of two nodes does not reset the node that was updated
// first. The cluster uses a quorum disk and watchdog fencing, and is in maintenance mode. An
// administrator restarts the cluster stack on node1, and stops the stack on node2 as soon as
// node1 is online again. The test injects no fault. In the control case, the administrator
// also waits until node1 has the disk's vote again. In each configuration, the watchdog
// timeout is twice the disk's lease time, as the documentation recommends.
func TestRollingRestartWithQuorumDiskDoesNotResetNode(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, tc := range map[string]struct{ diskSettings, watchdogTimeout string }{
		"default lease and 6s": {"", "6s"},
		"lease of 5s and 10s":  {"misses: 10\n", "10s"},
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, hurries bool) {
				c := quorumDiskCluster(t, bin, tc.diskSettings, tc.watchdogTimeout)
				c.run(1, "crm -w maintenance on")
				c.restartNode1ThenStopNode2(!hurries)
				sbd := &sbdCluster{cluster: c}
				sbd.checkNotReset(1, 12*time.Second)
			})
		})
	}
}

// This test checks that a rolling restart of two nodes with a quorum disk does not stop the
// service on node1. An administrator restarts the cluster stack on node1, and stops the stack
// on node2 as soon as node1 runs the service again. The cluster is not in maintenance mode,
// and all settings have their default or recommended values.
func TestRollingRestartWithQuorumDiskKeepsService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, hurries bool) {
		c := quorumDiskCluster(t, bin, "", "10s")
		c.restartNode1ThenStopNode2(!hurries)
		lab.For(t, 12*time.Second, "the service keeps running", c.runsOn(1))
	})
}
