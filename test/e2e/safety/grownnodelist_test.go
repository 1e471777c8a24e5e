// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// clusterWithSpareNodes starts node1, node2 and node3 with fake watchdogs and a nodelist that contains only these
// three nodes. It then extends the nodelist in each corosync.conf, but does not reload the files. The argument
// size is the length of the extended nodelist. The argument home is the number of the node that runs the service.
func clusterWithSpareNodes(t *testing.T, bin string, size, home int) *cluster {
	c := newCluster(t, size)
	c.bin = bin
	const file = "/etc/corosync/corosync.conf"
	full := c.read(name(1) + file)
	short := full
	for n := 4; n <= size; n++ {
		short = strings.Replace(short, fmt.Sprintf("node {\nname: node%d\nnodeid: %[1]d\nring0_addr: 127.0.0.1%[1]d\n}\n", n), "", 1)
	}
	for n := 1; n <= 3; n++ {
		c.write(name(n)+file, 0o644, short)
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: "+name(home))
	c.awaitService(home)
	c.awaitWatchdogRecords(1, 2, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+file, 0o644, full)
	}
	return c
}

func (c *cluster) awaitWatchdogRecords(nodes ...int) {
	for _, n := range nodes {
		c.awaitOutput(nodes[0], "crm_attribute -G -q -n self-fence-watchdog -N "+name(n), "s")
	}
	c.awaitIdle(nodes[0])
}

// separateAddresses drops all packets between two nft sets of addresses.
func (c *cluster) separateAddresses(a, b string) {
	c.dropPackets(fmt.Sprintf("ip saddr %s ip daddr %s drop; ip saddr %[2]s ip daddr %[1]s", a, b))
}

// checkOneInstanceWithWatchdogs fails the test if the service runs twice during the given period. It simulates
// watchdog resets by powering off each node whose fake watchdog has expired.
func (c *cluster) checkOneInstanceWithWatchdogs(size int, period time.Duration) {
	wasReset := map[int]bool{}
	for began := time.Now(); time.Since(began) < period; c.pause(50 * time.Millisecond) {
		for n := 1; n <= size; n++ {
			if !wasReset[n] && strings.Contains(c.read(name(n)+".log"), resetMessage) {
				wasReset[n] = true
				c.powerOff(n)
			}
		}
		if active := c.activeNodes(); len(active) > 1 {
			for n := 1; n <= size; n++ {
				out, _ := c.try(n, "corosync-quorumtool -s") // The tool fails on a node without quorum.
				c.t.Logf("%s:\n%s", name(n), out)
			}
			c.t.Fatalf("the service runs on %v after %v; nodes that were reset: %v", active, time.Since(began).Round(time.Second), wasReset)
		}
	}
	c.t.Logf("the service runs on %v; nodes that were reset: %v", c.activeNodes(), wasReset)
}

// This test checks that two of four nodes do not get quorum after a rolling restart with a longer nodelist. A
// fourth node is added to every corosync.conf. The three members restart one at a time, as during an upgrade, and
// only then is the file reloaded. The network then splits in half, and the new node starts. The service must not
// run twice.
func TestEvenSplitDoesNotDuplicateServiceAfterNodelistGrows(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, restarts bool) {
		c := clusterWithSpareNodes(t, bin, 4, 1)
		for n := 1; restarts && n <= 3; n++ {
			c.stop(n)
			c.start(n)
			c.awaitOnline(1, 2, 3)
			c.awaitWatchdogRecords(1, 2, 3)
		}
		c.run(1, "corosync-cfgtool -R")
		c.pause(2 * time.Second)
		c.awaitService(1)
		t.Log(c.run(1, "corosync-quorumtool -s"))
		c.separateAddresses("{ 127.0.0.11, 127.0.0.12 }", "{ 127.0.0.13, 127.0.0.14 }")
		c.start(4)
		c.checkOneInstanceWithWatchdogs(4, 50*time.Second)
	})
}

// This test checks that two of five nodes do not get quorum after one node has restarted with a longer nodelist.
// Two nodes are added to every corosync.conf of a three-node cluster, and node1 restarts before the file is
// reloaded. The network then splits, and one new node starts on each side. The service must not run twice.
func TestMinorityStaysInquorateWhileNodelistGrows(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, restarts bool) {
		c := clusterWithSpareNodes(t, bin, 5, 2)
		if restarts {
			c.stop(1)
			c.start(1)
			c.awaitOnline(1, 2, 3)
			c.awaitWatchdogRecords(1, 2, 3)
		}
		c.run(2, "corosync-cfgtool -R")
		c.pause(2 * time.Second)
		c.awaitService(2)
		c.separateAddresses("{ 127.0.0.11, 127.0.0.14 }", "{ 127.0.0.12, 127.0.0.13, 127.0.0.15 }")
		c.start(4, 5)
		c.checkOneInstanceWithWatchdogs(5, 50*time.Second)
	})
}
