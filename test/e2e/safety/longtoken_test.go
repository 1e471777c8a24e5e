// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// newLongTokenCluster starts three nodes with the ring timeouts that are common on cloud machines. The DC is node1,
// and the service runs on the given node.
func newLongTokenCluster(t *testing.T, home int) *cluster {
	c := newCluster(t, 3, "token: 30000")
	c.start(1)
	c.awaitFirstDC()
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+fmt.Sprintf(" op monitor interval=2s\nlocation home svc 100: node%d", home))
	c.awaitService(home)
	c.awaitIdle(1)
	return c
}

// pauseMachine suspends all processes of a node for a period, as a hypervisor does during its maintenance.
func (c *cluster) pauseMachine(node int, period time.Duration) {
	c.signalProcesses(node, "", syscall.SIGSTOP)
	c.pause(period)
	c.signalProcesses(node, "", syscall.SIGCONT)
}

// addToServiceAgent makes the service's agent run a line of shell code before each action.
func (c *cluster) addToServiceAgent(line string) {
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "case $1 in", line+"\ncase $1 in", 1))
}

// This test checks that a node survives pauses that are shorter than the token timeout. Its supervisor must not
// mistake the pause for a hang of the daemons. The outcome depends on a race, so the test makes several attempts.
func TestPauseWithinTokenTimeoutDoesNotDisturbNode(t *testing.T) {
	t.Parallel()
	for attempt := range 2 {
		t.Run(fmt.Sprint(attempt), func(t *testing.T) {
			c := newLongTokenCluster(t, 3)
			for i := 0; i < 3 && c.fencings() == 0; i++ {
				c.pauseMachine(3, 25*time.Second)
				c.pause(time.Duration(6+attempt) * time.Second)
			}
			if n := strings.Count(c.read("node3.log"), "killing the daemon"); n > 0 {
				t.Errorf("the supervisor killed %d healthy daemons", n)
			}
			if c.fencings() > 0 {
				t.Errorf("the healthy node3 was fenced:\n%s", c.run(1, "stonith_admin --history node3"))
			}
		})
	}
}

// crashCIBDaemonDuringLoss powers node3 off, kills cibd on node2 while the ring waits for node3, and waits until the
// cluster has recovered.
func (c *cluster) crashCIBDaemonDuringLoss() {
	c.loseNode3(func() {
		c.pause(time.Second)
		c.signalProcesses(2, "cibd", syscall.SIGKILL)
	})
}

// This test checks that an agent's update of a transient attribute does not wait for the ring after cibd has restarted.
func TestRestartOfCIBDaemonDuringLossDoesNotFailAMonitor(t *testing.T) {
	c := newLongTokenCluster(t, 2)
	c.addToServiceAgent(`[ $1 = monitor ] && "$QUORATE_PROGRAM" attrd_updater -n healthy -v 1`)
	c.crashCIBDaemonDuringLoss()
	if strings.Contains(c.read("node2.log"), `status="Timed Out"`) {
		t.Errorf("the monitor of the healthy service on node2 timed out:\n%s", c.run(1, "crm_mon -1f"))
	}
}

// This test checks that the status stops showing a daemon's outage if that outage began and ended while the ring
// waited for a lost node.
func TestOutageThatEndsDuringLossDisappearsFromStatus(t *testing.T) {
	c := newLongTokenCluster(t, 2)
	c.crashCIBDaemonDuringLoss()
	lab.Until(t, limit/2, "the status shows no outage", func() error {
		if status := c.run(1, "crm_mon -1"); strings.Contains(status, "Unusable Daemons") {
			return errors.New(status)
		}
		return nil
	})
}

// This test checks that a fencing is not repeated if its agent succeeds within the default timeout of 60 s. The device
// takes 45 s to switch off a running node. The ring then waits for that node, which delays the agent's result. The
// outcome depends on a race, so the test makes two attempts.
func TestSlowFencingOfRunningNodeIsNotRepeated(t *testing.T) {
	t.Parallel()
	for attempt := range 2 {
		t.Run(fmt.Sprint(attempt), fenceRunningNodeSlowly)
	}
}

func fenceRunningNodeSlowly(t *testing.T) {
	c := newLongTokenCluster(t, 3)
	c.loadConfig(1, "location runner switch inf: node2")
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	c.run(1, "crm_attribute -N node3 -l reboot -n terminate -v true")
	c.awaitText("fencing.log", "fenced")
	c.pause(45 * time.Second)
	c.dropPackets("ip daddr 127.0.0.13")
	c.powerOff(3)
	c.check(os.Remove(c.path("hold-fencing")))
	c.awaitService(1, 2)
	if n := c.fencings(); n != 1 {
		t.Errorf("node3 was fenced %d times, want once", n)
	}
}
