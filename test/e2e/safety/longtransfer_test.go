// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// checkUndisturbed fails if a node is fenced or the service is stopped within the given time.
func (c *cluster) checkUndisturbed(d time.Duration) {
	c.t.Helper()
	began := time.Now()
	for c.fencings() == 0 && time.Since(began) < d {
		c.pause(500 * time.Millisecond)
	}
	if stops := strings.Count(c.read("actions.log"), "stop node"); stops > 0 || c.fencings() > 0 {
		c.t.Errorf("%d stops and %d fencings after %v:\n%s", stops, c.fencings(), time.Since(began), c.read("fencing.log"))
	}
}

// This test checks that no node is fenced if the transfer of the CIB to a starting node takes about 45 s. The
// control case has faster links.
func TestSlowCIBTransferDuringJoinCausesNoFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 10000")
		c.start(1, 2)
		c.loadConfigWithoutNode3()
		c.padConfiguration(2500)
		c.awaitIdle(1)
		c.limitBandwidth(map[bool]string{false: "10mbit", true: "1mbit"}[faulty], 1000, 1, 2, 3)
		c.start(3)
		c.checkUndisturbed(map[bool]time.Duration{false: 45 * time.Second, true: 90 * time.Second}[faulty])
	})
}

// loadConfigWithoutNode3 starts node3, loads a configuration that runs the service on node1, and then stops node3
// cleanly.
func (c *cluster) loadConfigWithoutNode3() {
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitIdle(1)
	c.stop(3)
	c.awaitIdle(1)
}

// This test checks that the start of a node does not disturb a cluster that has slow links. The cluster has five
// nodes and the default timeouts. An administrator starts node3, which was stopped. Nothing fails, so the service
// must keep running and the cluster must not fence any node.
func TestJoinOverSlowLinksDoesNotCauseFencing(t *testing.T) {
	t.Parallel()
	for title, tc := range map[string]struct {
		rate      string
		kilobytes int
	}{
		"control":           {"4mbit", 200},
		"2mbit with 200 KB": {"2mbit", 200},
		"1mbit with 200 KB": {"1mbit", 200},
		"1mbit":             {"1mbit", 1},
	} {
		t.Run(title, func(t *testing.T) {
			nodes := []int{1, 2, 3, 4, 5}
			c := newCluster(t, len(nodes))
			c.start(nodes...)
			c.awaitOnline(nodes...)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.padConfiguration(tc.kilobytes)
			c.awaitIdle(1)
			c.stop(3)
			c.awaitIdle(1)
			c.limitBandwidth(tc.rate, 1000, nodes...)
			c.pause(3 * time.Second)
			c.start(3)
			c.checkUndisturbed(40 * time.Second)
		})
	}
}

// This test checks that a slow transfer of the CIB to a restarted CIB daemon does not stop the service or fence a
// node. The daemon crashes on the node that runs the service, and is restarted at once. The transfer then takes
// about 25 s. The control case has faster links.
func TestLongCIBTransferToRestartedDaemonCausesNoFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 10000")
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, fenceDevice+service+" op monitor interval=1s"+preferNode3)
		c.awaitService(3)
		c.padConfiguration(1500)
		c.awaitIdle(1)
		c.limitBandwidth(map[bool]string{false: "10mbit", true: "1mbit"}[faulty], 1000, 1, 2, 3)
		c.signalProcesses(3, "cibd", syscall.SIGKILL)
		c.checkUndisturbed(45 * time.Second)
	})
}
