// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// startWithWatchdogs starts the nodes with watchdog fencing, and a service on node1.
func (c *cluster) startWithWatchdogs(bin string, nodes ...int) {
	c.bin = bin
	c.start(nodes...)
	c.awaitOnline(nodes...)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1")
	c.awaitService(1)
	for _, n := range nodes {
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N "+name(n), "s")
	}
	c.awaitIdle(1)
}

// This test checks that a slow link between two server rooms does not stop the service. Each room has two nodes,
// and a bulk transfer delays the packets from one room to the other. The delay is short enough that the ring
// should stay intact. A split of the ring would leave both rooms without quorum, and would stop the service.
func TestSlowUplinkDoesNotCauseQuorumLoss(t *testing.T) {
	for _, delay := range []int{500, 1150} {
		t.Run(fmt.Sprint(delay), func(t *testing.T) {
			c := newCluster(t, 4)
			c.start(1, 2, 3, 4)
			c.awaitOnline(1, 2, 3, 4)
			c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.delayUplink(delay)
			c.pause(25 * time.Second)
			if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
				t.Errorf("actions: %q\n%s%s", actions, c.run(1, "crm_mon -1"), c.run(3, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a membership change does not make the watchdogs of the healthy nodes fire while the
// packets from node3 are delayed. The delay is short enough for node3 to stay in the ring. The membership changes
// because node4 loses power or because node3 joins.
func TestRingChangeWithLatencyDoesNotTriggerWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for _, delay := range []int{100, 850} {
		t.Run(fmt.Sprint("crash ", delay), func(t *testing.T) {
			c := newCluster(t, 4)
			c.startWithWatchdogs(bin, 1, 2, 3, 4)
			c.delayNode3(delay)
			c.checkSurvivors(10 * time.Second)
			t.Log("node4 loses power")
			c.powerOff(4)
			c.checkSurvivors(25 * time.Second)
		})
	}
	for _, delay := range []int{100, 800} {
		t.Run(fmt.Sprint("join ", delay), func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin)
			c.stop(3)
			c.delayNode3(delay)
			c.pause(3 * time.Second)
			c.start(3)
			c.checkSurvivors(35 * time.Second)
		})
	}
}

// delayUplink delays the packets that node3 and node4 send to the other nodes. The delay is given in milliseconds.
func (c *cluster) delayUplink(delay int) {
	c.inNamespace("sh", "-c", strings.ReplaceAll(slowPort, "127.0.0.13", "127.0.0.13-127.0.0.14"))
	transfer := c.spawn(0, "python3", "-c", bulkTransfer, fmt.Sprint(delay))
	c.t.Cleanup(func() { _, _ = transfer.Process.Kill(), transfer.Wait() })
}

// This test checks that the watchdogs of node1 and node2 do not fire when the packets from node3 and node4 are
// delayed.
func TestSlowUplinkDoesNotTriggerWatchdogs(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	c := newCluster(t, 4)
	c.startWithWatchdogs(bin, 1, 2, 3, 4)
	c.delayUplink(1150)
	c.checkSurvivors(35 * time.Second)
}
