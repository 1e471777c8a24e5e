// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that exactly one node survives the split of a two-node cluster that uses an arbitration server
// and watchdog fencing. Before the split, node2 runs the service and node1 runs another resource. Only node2 may
// be reset, and node1 must take over the service.
func TestOneNodeSurvivesSplitWithArbiterAndWatchdogs(t *testing.T) {
	bins := map[rune]string{'n': fakeWatchdogPrograms(t), 'o': olderFakeWatchdogPrograms(t)}
	server := releasePrograms(t)
	for title, fault := range map[string]func(c *cluster){
		"node1 is deaf":    func(c *cluster) { c.dropPackets("ip saddr 127.0.0.12 ip daddr 127.0.0.11") },
		"node2 is deaf":    func(c *cluster) { c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12") },
		"messagingd hangs": func(c *cluster) { c.signalProcesses(2, "messagingd", syscall.SIGSTOP) },
	} {
		for _, layout := range []string{"no", "on"} {
			t.Run(title+" "+layout, func(t *testing.T) {
				c := newClusterWithArbiter(t, 2, server)
				c.startInOrder(bins[rune(layout[0])], bins[rune(layout[1])])
				c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node2\n"+
					"primitive other ocf:test:service params mark=other\nlocation other-home other inf: node1")
				c.awaitService(2)
				c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
				c.pause(3 * time.Second)
				fault(c)
				c.checkOneSurvivor()
			})
		}
	}
}

// checkOneSurvivor waits until the service runs on node1. It powers off node2 as soon as node2's log shows that
// the watchdog would reset the node. The test fails if node1 is reset or if the service runs twice.
func (c *cluster) checkOneSurvivor() {
	wasReset := false
	for began := time.Now(); c.runsOn(1)() != nil; c.pause(50 * time.Millisecond) {
		if !wasReset && strings.Contains(c.read("node2.log"), resetMessage) {
			wasReset = true
			c.powerOff(2)
		}
		switch active := c.activeNodes(); {
		case len(active) > 1 || time.Since(began) > limit:
			c.t.Fatalf("the service runs on %v after %v", active, time.Since(began))
		case strings.Contains(c.read("node1.log"), resetMessage) || c.runsOther() != nil:
			c.t.Fatalf("node1 was reset or stopped its resource after %v", time.Since(began))
		}
	}
}

func (c *cluster) runsOther() error {
	_, err := os.Stat(c.path("other-node1"))
	return err
}

// This test checks that nodes can be upgraded or downgraded in maintenance mode in a two-node cluster that uses an
// arbitration server and watchdog fencing. No node may be reset, and no resource may stop. Afterward, the test
// isolates node2 to check that watchdog fencing still works.
func TestUpgradeOrDowngradeWithArbiterCausesNoReset(t *testing.T) {
	present, old, server := fakeWatchdogPrograms(t), olderFakeWatchdogPrograms(t), releasePrograms(t)
	for title, tc := range map[string]struct {
		from, to string
		nodes    []int
	}{
		"upgrade of both":    {old, present, []int{1, 2}},
		"upgrade of node2":   {old, present, []int{2}},
		"downgrade of node1": {present, old, []int{1}},
		"downgrade of node2": {present, old, []int{2}},
	} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 2, server)
			c.startInOrder(tc.from, tc.from)
			c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node2\n"+
				"primitive other ocf:test:service params mark=other\nlocation other-home other inf: node1")
			c.awaitService(2)
			c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			for _, n := range tc.nodes {
				c.stop(n)
				c.pause(6 * time.Second)
				c.startFrom(tc.to, n)
				c.awaitOnline(n, 3-n)
				c.awaitIdle(n)
			}
			c.run(1, "crm_attribute -n maintenance-mode -D")
			c.pause(6 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop") || strings.Contains(c.read("node1.log")+c.read("node2.log"), resetMessage) {
				t.Fatalf("a node was reset or a resource was stopped:\n%s", c.read("actions.log"))
			}
			c.cutOffFromPeers(2)
			c.checkOneSurvivor()
		})
	}
}

// This test checks that a one-way link failure between two sites does not reset the site that keeps quorum. Each
// site has two nodes, and the cluster uses an arbitration server and watchdog fencing. The server cannot give its
// vote to a site until both sites have formed new rings. The site that will get the vote has to wait until then,
// and its watchdogs must not expire during that wait.
func TestQuorateSiteSurvivesOneWayLinkFailure(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	const first, second = "{ 127.0.0.11, 127.0.0.12 }", "{ 127.0.0.13, 127.0.0.14 }"
	for title, match := range map[string]string{
		"the first site is deaf":  "ip saddr " + second + " ip daddr " + first,
		"the second site is deaf": "ip saddr " + first + " ip daddr " + second,
	} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithArbiter(t, 4, currentPrograms(t))
			for n := 1; n <= 4; n++ {
				file := name(n) + "/etc/corosync/corosync.conf"
				c.write(file, 0o644, strings.Replace(c.read(file), "token: 3000", "token: 10000", 1))
			}
			c.startWithWatchdogs(bin, 1, 2, 3, 4)
			c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      5")
			c.dropPackets(match)
			for began := time.Now(); time.Since(began) < 75*time.Second; c.pause(100 * time.Millisecond) {
				if strings.Contains(c.read("node1.log"), resetMessage) || c.runsOn(1)() != nil {
					c.t.Fatalf("node1 was reset or its service was stopped after %v", time.Since(began))
				}
			}
			c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
		})
	}
}
