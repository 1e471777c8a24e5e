// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// pacemakerDaemons lists the daemons that "systemctl stop pacemaker" stops.
const pacemakerDaemons = "cibd,lrmd,pengined,transitiond,crmd"

// watchdogClusterOnLastNode starts a cluster with fake watchdogs, and runs the service on the node with the
// highest number. A cluster of two nodes uses node1 as its tie-breaker, as two-nodes.md describes.
func watchdogClusterOnLastNode(t *testing.T, bin string, size int, properties string) *cluster {
	c := newCluster(t, size)
	c.bin = bin
	var nodes []int
	for n := 1; n <= size; n++ {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "two_node: 1", "auto_tie_breaker: 1\nauto_tie_breaker_node: 1", 1))
		c.startDaemons(n, "messagingd")
		c.startDaemons(n, pacemakerDaemons)
		nodes = append(nodes, n)
	}
	c.awaitOnline(nodes...)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s "+properties+"\n"+service+"\nlocation home svc 100: "+name(size))
	c.awaitService(size)
	for _, n := range nodes {
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N "+name(n), "s")
	}
	c.awaitIdle(1)
	return c
}

func (c *cluster) cutOffFromPeers(node int) {
	c.dropPackets(fmt.Sprintf("ip saddr 127.0.0.1%d ip daddr != 127.0.0.1%[1]d drop; ip daddr 127.0.0.1%[1]d ip saddr != 127.0.0.1%[1]d", node))
}

// checkTakeoverFollowsReset waits until the service has moved away from the given node, and fails the test if the
// service runs on two nodes meanwhile. When the fake watchdog of the given node fires, the function powers that
// node off.
//
// The check also passes without a move in two cases. In the first, crm_mon on node1 shows the given node as unclean. In
// the second, the given node has rejoined without a reset and still runs the service.
func (c *cluster) checkTakeoverFollowsReset(node int) {
	wasReset := false
	for began := time.Now(); time.Since(began) < limit; c.pause(50 * time.Millisecond) {
		if !wasReset && strings.Contains(c.read(name(node)+".log"), resetMessage) {
			wasReset = true
			c.powerOff(node)
		}
		switch active := c.activeNodes(); {
		case len(active) > 1:
			c.t.Fatalf("the service runs on %v after %v\n%s", active, time.Since(began).Round(time.Second),
				c.run(1, "stonith_admin --history *"))
		case len(active) == 1 && !strings.Contains(active[0], name(node)):
			return
		}
	}
	status := c.run(1, "crm_mon -1")
	hasReturned := !wasReset && len(c.activeNodes()) == 1 && strings.Contains(status, "Started "+name(node)+"\n")
	if !hasReturned && !strings.Contains(status, name(node)+": UNCLEAN") {
		c.t.Errorf("no node has taken the service over, although %s has neither returned nor is shown as unclean:\n%s", name(node), status)
	}
}

// This test checks that a node does not adopt a longer watchdog timeout while its peers are unaware of the change.
// One node runs the service, and its peers run only their messaging daemons. An administrator raises the timeout
// on the service's node, which is then disconnected. The peers start their remaining daemons and have quorum. They
// wait only for the old timeout before they recover the service, so the disconnected node must reset itself within
// the old timeout.
func TestWatchdogTimeoutIsNotRaisedWhilePeersAreStopped(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, size := range map[string]int{"tie-breaker": 2, "majority": 3} {
		for kind, timeout := range map[string]string{"control": "10s", "scenario": "120s"} {
			t.Run(title+"/"+kind, func(t *testing.T) {
				c := watchdogClusterOnLastNode(t, bin, size, "no-quorum-policy=freeze")
				for n := 1; n < size; n++ {
					c.signal(n, pacemakerDaemons, syscall.SIGTERM)
				}
				c.run(size, "crm_attribute -n stonith-watchdog-timeout -v "+timeout)
				c.pause(5 * time.Second)
				c.cutOffFromPeers(size)
				for n := 1; n < size; n++ {
					c.startDaemons(n, pacemakerDaemons)
				}
				c.checkTakeoverFollowsReset(size)
			})
		}
	}
}

// This test checks that no-quorum-policy=ignore does not lead to two copies of a service in a cluster with
// watchdog fencing. Node1 and node2 are shut down, so node3 loses quorum and stops the service. An administrator
// sets no-quorum-policy=ignore on node3 in order to run the service again. Node1 and node2 then start, cannot
// reach node3, and rely on the watchdog of node3. The service must never run on two nodes.
func TestIgnoringQuorumIsSafeWithWatchdogFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for _, kind := range []string{"control", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			c := watchdogClusterOnLastNode(t, bin, 3, "")
			for n := 1; n <= 2; n++ {
				c.signal(n, pacemakerDaemons, syscall.SIGTERM)
				c.signal(n, "messagingd", syscall.SIGTERM)
			}
			c.awaitText("actions.log", "stop")
			c.awaitIdle(3)
			if kind == "scenario" {
				c.run(3, "crm_attribute -n no-quorum-policy -v ignore")
				c.awaitOutput(3, "crm_mon -1", "the absent nodes rely on the watchdog of node3")
			}
			c.cutOffFromPeers(3)
			c.start(1, 2)
			c.checkTakeoverFollowsReset(3)
		})
	}
}
