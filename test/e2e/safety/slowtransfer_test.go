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

// limitBandwidth limits the rate at which each of the given nodes sends to the other nodes. The argument "queue"
// is the number of packets that can wait in each node's send queue.
func (c *cluster) limitBandwidth(rate string, queue int, nodes ...int) {
	script := "set -e\ntc qdisc add dev lo root handle 1: htb\n"
	rules := ""
	for _, n := range nodes {
		script += fmt.Sprintf("tc class add dev lo parent 1: classid 1:%d htb rate %s\n", n, rate)
		script += fmt.Sprintf("tc qdisc add dev lo parent 1:%d pfifo limit %d\n", n, queue)
		rules += fmt.Sprintf(`ip saddr 127.0.0.1%[1]d ip daddr != 127.0.0.1%[1]d meta priority set "1:%[1]d"; `, n)
	}
	c.inNamespace("sh", "-c", script+"nft 'table ip narrow { chain out { type filter hook output priority 0; "+rules+"}; }'")
}

// padConfiguration adds about the given number of kilobytes of permanent node attributes.
func (c *cluster) padConfiguration(kilobytes int) {
	var pairs strings.Builder
	for i := range kilobytes {
		fmt.Fprintf(&pairs, `<nvpair id="pad-%d" name="pad%[1]d" value="%s"/>`, i, strings.Repeat("x", 980))
	}
	c.write("pad.xml", 0o644, `<node id="1"><instance_attributes id="pad">`+pairs.String()+`</instance_attributes></node>`)
	c.run(1, "cibadmin --modify --scope nodes --xml-file "+c.path("pad.xml"))
}

// clusterWithSlowLinks returns a cluster whose links are limited to the given rate. The service runs on node1,
// node3 is stopped, and the CIB has a size of about 500 KB.
func clusterWithSlowLinks(t *testing.T, rate string, totem ...string) *cluster {
	c := newCluster(t, 3, totem...)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node1")
	c.awaitService(1)
	c.padConfiguration(500)
	c.awaitIdle(1)
	c.stop(3)
	c.awaitIdle(1)
	c.limitBandwidth(rate, 1000, 1, 2, 3)
	c.run(1, "crm_attribute -n batch-limit -v 9")
	return c
}

func (c *cluster) logSynchronizations() {
	for n := 1; n <= 3; n++ {
		status, _ := c.try(n, "crm_mon -1") // The output is only for the log.
		log := c.read(name(n) + ".log")
		c.t.Logf("%s restarted the synchronization %d times and formed %d rings:\n%s", name(n),
			strings.Count(log, "restarting CIB synchronization"), strings.Count(log, "membership formed"), status)
	}
}

// This test checks that the cluster still recovers a service after the CIB has been transferred over slow links. Node3
// starts and receives the CIB in chunks. Each chunk takes more than 4 s to send. The token timeout is long enough for
// such links. The service then fails, and must be recovered without fencing. The control case has faster links.
func TestFailureIsRecoveredAfterCIBTransferOnSlowLinks(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSlowLinks(t, map[bool]string{false: "4mbit", true: "1500kbit"}[faulty], "token: 10000")
		c.start(3)
		c.checkRecoveryAfterTransfer()
	})
}

// checkRecoveryAfterTransfer waits 20 s for the CIB to synchronize, and then makes the service fail. It checks
// that the service is recovered without fencing.
func (c *cluster) checkRecoveryAfterTransfer() {
	c.t.Helper()
	c.pause(20 * time.Second)
	c.awaitService(1)
	c.inNamespace("rm", c.path("active-node1"))
	for began := time.Now(); len(c.activeNodes()) == 0 && c.fencings() == 0 && time.Since(began) < 2*limit; {
		c.pause(time.Second)
	}
	if len(c.activeNodes()) != 1 || c.fencings() > 0 {
		c.t.Errorf("the service runs on %v after %d fencings", c.activeNodes(), c.fencings())
		c.logSynchronizations()
	}
}

// This test checks that the cluster still recovers a service after a CIB daemon has crashed on a slow network.
// Each of the five nodes can send 4 Mbit/s, and the token timeout is 3 s. The CIB daemon of the idle node3 crashes
// once, and the service on node1 fails later. The control case has a smaller CIB.
func TestRecoveryWorksAfterCIBDaemonCrashOnSlowLinks(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		nodes := []int{1, 2, 3, 4, 5}
		c := newCluster(t, len(nodes), "token: 3000")
		c.start(nodes...)
		c.awaitOnline(nodes...)
		c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node1")
		c.awaitService(1)
		c.padConfiguration(map[bool]int{false: 200, true: 500}[faulty])
		c.awaitIdle(1)
		c.limitBandwidth("4mbit", 1000, nodes...)
		c.signalProcesses(3, "cibd", syscall.SIGKILL)
		c.checkRecoveryAfterTransfer()
	})
}

// This test checks that a slow transfer of the CIB to a restarted CIB daemon does not stop the service or cause
// any fencing. The cluster has five nodes, the default timeouts and a CIB of about 200 KB. The CIB daemon of the
// idle node3 crashes once.
func TestSlowCIBTransferDoesNotCauseFencing(t *testing.T) {
	t.Parallel()
	for title, tc := range map[string]struct {
		rate    string
		queue   int
		crashes bool
	}{
		"control without a crash": {"4mbit", 1000, false},
		"control with fast links": {"100mbit", 1000, true},
		"4mbit":                   {"4mbit", 1000, true},
		"4mbit with short queues": {"4mbit", 50, true},
		"6mbit":                   {"6mbit", 1000, true},
		"10mbit":                  {"10mbit", 1000, true},
	} {
		t.Run(title, func(t *testing.T) {
			nodes := []int{1, 2, 3, 4, 5}
			c := newCluster(t, len(nodes))
			c.start(nodes...)
			c.awaitOnline(nodes...)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.padConfiguration(200)
			c.awaitIdle(1)
			c.limitBandwidth(tc.rate, tc.queue, nodes...)
			c.pause(3 * time.Second)
			if tc.crashes {
				c.signalProcesses(3, "cibd", syscall.SIGKILL)
			}
			for began := time.Now(); c.fencings() == 0 && time.Since(began) < 30*time.Second; {
				c.pause(200 * time.Millisecond)
			}
			if stops := strings.Count(c.read("actions.log"), "stop node"); stops > 0 || c.fencings() > 0 {
				t.Errorf("%d stops and %d fencings", stops, c.fencings())
			}
		})
	}
}
