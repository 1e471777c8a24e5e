// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	votequorumLine = "provider: corosync_votequorum\n"
	lastManLines   = "last_man_standing: 1\nlast_man_standing_window: 1000\nauto_tie_breaker: 1\nwait_for_all: 1\n"
	watchdogsOnly  = "property stonith-watchdog-timeout=10s\n"
)

// clusterOfThreeWithWatchdogs starts three nodes with watchdog fencing, and runs the service on node1.
func clusterOfThreeWithWatchdogs(t *testing.T, bin, quorumOptions string) *cluster {
	c := newCluster(t, 3)
	c.bin = bin
	c.editNodeList([]string{votequorumLine, votequorumLine + quorumOptions}, 1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, watchdogsOnly+service+"\nlocation home svc 100: node1\nlocation fallback svc 50: node3")
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2, 3)
	return c
}

// restartNode1AndAwaitService restarts node1 and waits until the service is back on it.
func (c *cluster) restartNode1AndAwaitService() {
	c.stop(1)
	c.start(1)
	c.awaitOnline(1, 2, 3)
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2, 3)
}

// This test checks that the service does not run twice if an administrator abandons the
// rollout of last_man_standing halfway. The administrator adds the option to corosync.conf on
// all nodes, restarts only node1, and removes the option from the files again. Node1 therefore
// still uses the option. Node3 and node2 are then stopped one after the other, and started
// again while they cannot reach node1. In the control case, the option stays in the files.
func TestAbortedRolloutOfLastManStandingDoesNotDuplicateService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, reverts bool) {
		c := clusterOfThreeWithWatchdogs(t, bin, "")
		c.editNodeList([]string{votequorumLine, votequorumLine + lastManLines}, 1, 2, 3)
		c.run(1, "corosync-cfgtool -R")
		c.restartNode1AndAwaitService()
		if reverts {
			c.editNodeList([]string{lastManLines, ""}, 1, 2, 3)
			c.run(1, "corosync-cfgtool -R")
		}
		c.stop(3)
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   2")
		c.stop(2)
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   1")
		c.separateAddresses("{ 127.0.0.11 }", "{ 127.0.0.12, 127.0.0.13 }")
		c.start(2, 3)
		c.awaitOutput(2, "crm_node -p", "node3")
		c.checkOneInstanceWithWatchdogs(3, 45*time.Second)
	})
}

// This test checks that the service does not run twice while a rolling restart is enabling
// last_man_standing. Node1 restarts with the option first, and node3 is then isolated. Node2
// restarts next, and afterward can reach only node3. In the control case, all nodes have the
// option from the beginning.
func TestRolloutOfLastManStandingDoesNotDuplicateService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, adds bool) {
		c := clusterOfThreeWithWatchdogs(t, bin, map[bool]string{false: lastManLines}[adds])
		if adds {
			c.editNodeList([]string{votequorumLine, votequorumLine + lastManLines}, 1, 2, 3)
			c.run(1, "corosync-cfgtool -R")
		}
		c.restartNode1AndAwaitService()
		c.separateAddresses("{ 127.0.0.13 }", "{ 127.0.0.11, 127.0.0.12 }")
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   2")
		c.awaitOutput(1, "crm_mon -1", "OFFLINE: [ node3 ]")
		c.stop(2)
		c.awaitOutput(1, "corosync-quorumtool -s", "Expected votes:   1")
		c.inNamespace("nft", "flush chain ip test in; add rule ip test in ip saddr 127.0.0.11 ip daddr { 127.0.0.12, 127.0.0.13 } drop; "+
			"add rule ip test in ip saddr { 127.0.0.12, 127.0.0.13 } ip daddr 127.0.0.11 drop")
		c.start(2)
		c.awaitOutput(2, "crm_node -p", "node3")
		c.checkOneInstanceWithWatchdogs(3, 45*time.Second)
		if c.hasQuorum(1) && c.hasQuorum(3) {
			t.Error("node1 and node3 have quorum in different rings")
		}
	})
}

// This test changes a setting of corosync.conf that takes effect only at startup, and checks
// that no node is fenced. The test follows the advice that the reload command prints:
// depending on the setting, it either restarts one node at a time or stops all nodes first.
func TestRestartWithNewNetworkSettingFencesNoNode(t *testing.T) {
	t.Parallel()
	const port = "interface {\nlinknumber: 0\nmcastport: %d\n}"
	for title, change := range map[string][]string{
		"netmtu":    {"netmtu: 1500", "netmtu: 1400"},
		"mcastport": {fmt.Sprintf(port, 5405), fmt.Sprintf(port, 5415)},
		"transport": {"transport: udpu", "transport: udp"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "netmtu: 1500", fmt.Sprintf(port, 5405))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node3")
			c.awaitService(3)
			c.editNodeList(change, 1, 2, 3)
			needsFullStop := strings.Contains(c.run(1, "corosync-cfgtool -R"), "Stop all nodes")
			if needsFullStop != (title == "mcastport") {
				t.Fatalf("the reload asks for a stop of all nodes: %t", needsFullStop)
			}
			if needsFullStop {
				c.stop(3, 2, 1)
				c.start(1, 2, 3)
			}
			for n := 1; n <= 3 && !needsFullStop; n++ {
				c.stop(n)
				c.start(n)
				c.awaitOnline(1, 2, 3)
			}
			c.awaitOnline(1, 2, 3)
			c.awaitService(3)
			if c.fencings() > 0 {
				t.Errorf("a healthy node was fenced: %s", c.read("fencing.log"))
			}
		})
	}
}
