// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// arbiterNode is the node number that the tests use for the directory and the log of the arbitration server
// (qnetd).
const arbiterNode = 9

// newClusterWithArbiter creates a cluster that uses ffsplit, and starts the arbitration server from the directory bin.
func newClusterWithArbiter(t *testing.T, size int, bin string) *cluster {
	c := newCluster(t, size, "token: 3000")
	const device = "device {\nmodel: net\nvotes: 1\nnet {\nhost: 127.0.0.19\nalgorithm: ffsplit\ntls: off\n}\n}\n}\n"
	for n := 1; n <= size; n++ {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, strings.TrimSuffix(strings.Replace(c.read(file), "two_node: 1\n", "", 1), "}\n")+device)
	}
	c.write(name(arbiterNode)+"/etc/hostname", 0o644, "arbiter\n")
	c.startArbiter(bin)
	return c
}

func (c *cluster) startArbiter(bin string) {
	c.running[supervisor{arbiterNode, allDaemons}] = c.spawn(arbiterNode, filepath.Join(bin, "qnetd"),
		"-root", c.path(name(arbiterNode)), "-l", "127.0.0.19", "-s", "off")
}

// startInOrder starts node1, node2 and so on, each from its directory of programs. The first node becomes the DC.
func (c *cluster) startInOrder(bins ...string) {
	var nodes []int
	for i, bin := range bins {
		c.startFrom(bin, i+1)
		nodes = append(nodes, i+1)
		if i == 0 {
			c.awaitFirstDC()
		}
	}
	c.awaitOnline(nodes...)
}

// This test checks a rolling upgrade and a rolling downgrade of two nodes and their arbitration server. The service
// depends on a ticket, and must stop only on the node that is being replaced. The other node accepts a CIB write during
// the replacement, and that write must survive.
func TestRollingUpgradeAndDowngradeWithArbiter(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"upgrade": {old, present}, "downgrade": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, bins[0])
			c.startInOrder(bins[0], bins[0])
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s meta resource-stickiness=100\nrsc_ticket site-svc site: svc")
			c.run(1, "crm_ticket -t site --grant --force")
			c.awaitService(1, 2)
			for n := 1; n <= 2; n++ {
				other := 3 - n
				c.awaitOutput(other, "corosync-quorumtool -s", "Total votes:      3")
				stops := strings.Count(c.read("actions.log"), "stop "+name(other))
				c.stop(n)
				c.awaitService(other)
				c.run(other, "crm_attribute -v 1 -n written"+name(n))
				c.startFrom(bins[1], n)
				c.awaitOnline(n, other)
				c.awaitIdle(n)
				c.run(n, "crm_attribute -G -n written"+name(n))
				if n == 1 {
					c.stop(arbiterNode)
					c.startArbiter(bins[1])
				}
				c.pause(4 * time.Second)
				if strings.Count(c.read("actions.log"), "stop "+name(other)) > stops || c.fencings() > 0 {
					t.Fatalf("replacing %s disturbed %s, with %d fencings", name(n), name(other), c.fencings())
				}
			}
		})
	}
}

// This test checks a network split between two nodes that run different releases. The service runs on node2, but
// the arbitration server gives its vote to node1. The service must not start on node1 until node2 has been fenced.
// A write that node1 accepts in the meantime must survive the return of node2.
func TestNetworkSplitIsSafeWithArbiterAndMixedReleases(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bins := range map[string][2]string{"older winner": {old, present}, "newer winner": {present, old}} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, bins[1])
			c.startInOrder(bins[0], bins[1])
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node2")
			c.awaitService(2)
			c.awaitIdle(1)
			c.write("hold-fencing", 0o644, "")
			c.dropPackets(linkOfTwo)
			c.awaitText("fencing.log", "fenced")
			c.run(1, "crm_attribute -n migration-limit -v 7")
			c.pause(3 * time.Second)
			if c.runsOn(1)() == nil || len(c.activeNodes()) > 1 || c.fencings() != 1 {
				t.Fatalf("the service runs on %v with %d unfinished fencings", c.activeNodes(), c.fencings())
			}
			c.powerOff(2)
			c.check(os.Remove(c.path("hold-fencing")))
			c.awaitService(1)
			c.startFrom(bins[1], 2)
			c.awaitOutput(2, "crm_mon -1", "Current DC: node2")
			lab.For(t, 5*time.Second, "the service stays on node1", c.runsOn(1))
			c.heal()
			c.awaitOnline(2, 1)
			c.run(2, "crm_attribute -G -n migration-limit")
			c.awaitService(2)
			if c.fencings() != 1 {
				t.Errorf("%d fencings, want 1", c.fencings())
			}
		})
	}
}

const linkOfTwo = "ip saddr 127.0.0.11 ip daddr 127.0.0.12 drop; ip saddr 127.0.0.12 ip daddr 127.0.0.11"

// This test checks that a write survives the return of a paused node that runs an older release. All processes of
// node2 are paused. Node1 gets the vote of the arbitration server and acknowledges a write. The CIB daemon of
// node1 then crashes, and node2 resumes before it is fenced.
func TestCIBChangeIsNotLostWhenNodeWithOlderReleaseResumes(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, bin := range map[string]string{"control with an older survivor": old, "newer survivor": present} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, present)
			c.startInOrder(bin, old)
			c.loadConfig(1, strings.TrimSpace(fenceDevice)+" pcmk_delay_base=10m")
			c.awaitIdle(1)
			c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
			c.signalProcesses(2, "", syscall.SIGSTOP)
			c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
			c.awaitOutput(1, "crm_mon -1", "partition with quorum")
			c.run(1, "crm_attribute -n migration-limit -v 7")
			c.signalProcesses(1, "cibd", syscall.SIGKILL)
			c.pause(5 * time.Second)
			c.awaitOutput(1, "crm_mon -1", "partition with quorum")
			c.signalProcesses(2, "", syscall.SIGCONT)
			c.pause(10 * time.Second)
			c.checkWriteOnNodes(1, 2)
		})
	}
}

func (c *cluster) checkWriteOnNodes(nodes ...int) {
	c.t.Helper()
	for _, n := range nodes {
		if !strings.Contains(c.run(n, "cibadmin -Q -o crm_config"), "migration-limit") {
			c.t.Errorf("%s has lost the write that was acknowledged with quorum:\n%s", name(n), c.run(n, "crm_mon -1"))
		}
	}
}
