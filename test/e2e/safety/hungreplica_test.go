// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// makeUnkillable puts a daemon into uninterruptible sleep until the test ends.
func (c *cluster) makeUnkillable(node int, daemon string) {
	c.t.Helper()
	group, err := os.MkdirTemp("/sys/fs/cgroup/freezer", "quorate-test")
	if err != nil {
		c.t.Skipf("the freezer of cgroup version 1 is not available: %v", err)
	}
	set := func(file, text string) { c.check(os.WriteFile(filepath.Join(group, file), []byte(text), 0o600)) }
	c.t.Cleanup(func() {
		set("freezer.state", "THAWED")
		lab.Until(c.t, limit, "the cgroup is removed", func() error { return os.Remove(group) })
	})
	for _, pid := range bare.Processes(c.path(name(node)), daemon) {
		set("cgroup.procs", strconv.Itoa(pid))
	}
	set("freezer.state", "FROZEN")
	lab.Until(c.t, limit, daemon+" is frozen", func() error {
		state, err := os.ReadFile(filepath.Join(group, "freezer.state"))
		if err == nil && string(state) != "FROZEN\n" {
			return fmt.Errorf("the state is %q", state)
		}
		return err
	})
}

// This test checks that a hung CIB daemon does not block the merge after a network outage. The daemon of node3
// hangs during the outage. After the merge, the cluster must accept writes again, and every instance of the clone
// must keep running.
func TestHungCIBDaemonDoesNotBlockMerge(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		defer c.logStatusAtEnd(1)
		c.splitAll()
		if faulty {
			c.signalProcesses(3, "cibd", syscall.SIGSTOP)
		}
		c.mergeAll()
		began := time.Now()
		c.awaitOutput(1, "attrd_updater -n probe -U 1", "")
		t.Log("the first write took", time.Since(began))
		c.pause(25 * time.Second)
		c.wantInstances(3)
		c.wantNoInstanceStopped()
	})
}

// This test checks that the healthy nodes keep their clone instances and can write to the CIB again if the CIB
// daemon of node3 hangs and cannot be killed. The test simulates such an uninterruptible sleep by pausing both the
// daemon and its supervisor.
func TestUnkillableCIBDaemonDoesNotBlockOtherNodes(t *testing.T) {
	withControl(t, func(t *testing.T, outage bool) {
		c := clusterWithAttributes(t, 3, "cibd")
		defer c.logStatusAtEnd(1)
		c.write("hold-fencing", 0o644, "")
		c.check(c.running[supervisor{3, "cibd"}].Process.Signal(syscall.SIGSTOP))
		c.signalProcesses(3, "cibd", syscall.SIGSTOP)
		if outage {
			c.dropPackets("meta l4proto udp")
			c.pause(4 * time.Second)
			c.mergeAll()
		}
		for range 70 {
			if c.fencings() > 0 {
				c.powerOff(3)
				break
			}
			c.pause(time.Second)
		}
		c.inNamespace("rm", c.path("hold-fencing"))
		c.run(1, "attrd_updater -n probe -U 1")
		c.pause(5 * time.Second)
		if actions := c.read("actions.log"); strings.Contains(actions, "stop node1") || strings.Contains(actions, "stop node2") {
			t.Error("an instance on a healthy node was stopped")
		}
	})
}

// This test checks that a resource failure on node1 is recovered while the CIB daemon of an idle node hangs and
// cannot be killed.
func TestUnkillableCIBDaemonOnIdleNodeAllowsRecovery(t *testing.T) {
	t.Parallel()
	for title, tc := range map[string]struct {
		size   int
		outage bool
		stuck  bool
	}{
		"two nodes control":       {2, false, false},
		"two nodes":               {2, false, true},
		"three nodes control":     {3, false, true},
		"three nodes with outage": {3, true, true},
	} {
		t.Run(title, func(t *testing.T) {
			c, idle, nodes := newCluster(t, tc.size), tc.size, []int{1, 2, 3}[:tc.size]
			c.start(nodes[:idle-1]...)
			c.startWithSeparateDaemon(idle, "cibd")
			c.awaitOnline(nodes...)
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation a svc 100: node1\nlocation b switch 100: node1")
			c.awaitService(1)
			c.awaitIdle(1)
			defer c.logStatusAtEnd(1)
			c.check(c.running[supervisor{idle, "cibd"}].Process.Signal(syscall.SIGSTOP))
			if tc.stuck {
				c.makeUnkillable(idle, "cibd")
			}
			// Send SIGKILL, as any process supervisor would to a hung daemon.
			c.signalProcesses(idle, "cibd", syscall.SIGKILL)
			powerOffIfFenced := func() error {
				if c.fencings() > 0 {
					c.powerOff(idle)
				}
				return nil
			}
			lab.For(t, 45*time.Second, "the idle node withdraws", powerOffIfFenced)
			if tc.outage {
				c.dropPackets("meta l4proto udp ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
				c.dropPackets("meta l4proto udp ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
				c.pause(4 * time.Second)
				c.heal()
				c.pause(4 * time.Second)
			}
			c.inNamespace("rm", "-f", c.path("active-node1"))
			lab.Until(t, 2*limit, "the service is recovered", func() error {
				_ = powerOffIfFenced()
				return c.runsOn(1, 2)()
			})
		})
	}
}

// This test checks that node1 takes over the service in a two-node cluster if the CIB daemon of node2, the active
// node, hangs and cannot be killed.
func TestUnkillableCIBDaemonOnActiveNodeCausesFailover(t *testing.T) {
	c := newCluster(t, 2)
	c.start(1)
	c.startWithSeparateDaemon(2, "cibd")
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitIdle(1)
	defer c.logStatusAtEnd(1)
	c.write("hold-fencing", 0o644, "")
	c.check(c.running[supervisor{2, "cibd"}].Process.Signal(syscall.SIGSTOP))
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	lab.Until(t, 90*time.Second, "node2 is fenced", c.fileContains("fencing.log", "fenced"))
	c.powerOff(2)
	c.inNamespace("rm", c.path("hold-fencing"))
	c.awaitService(1)
}
