// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The Quorate daemons can be started and stopped under the usual service names, pacemaker and
// corosync. systemctl must not return before the daemons have started or stopped.
func TestPacemakerAndCorosyncUnitsControlDaemons(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	c.run(active, "systemctl", "stop", "pacemaker")
	for _, d := range []string{"crmd", "transitiond", "pengined", "lrmd", "cibd"} {
		if len(active.Processes(d)) > 0 {
			t.Errorf("%s still runs after systemctl stop pacemaker", d)
		}
	}
	if len(active.Processes("messagingd")) != 1 {
		t.Error("systemctl stop pacemaker also stopped the messaging daemon")
	}
	if len(active.Processes("nginx")) > 0 {
		t.Error("the node was not drained: its web server is still running")
	}
	if out := c.run(active, "corosync-quorumtool", "-s"); !strings.Contains(out, "Total votes:      3") {
		t.Errorf("the cluster lost a quorum vote:\n%s", out)
	}
	to := c.awaitMove(active, settleTimeout)
	c.run(active, "systemctl", "start", "pacemaker")
	c.awaitOnline(c.members()...)
	// Stopping the messaging daemon must stop the cluster manager first, so that the node
	// leaves cleanly.
	for _, unit := range []string{"corosync", "quorate.target"} {
		to = c.stopAndRestart(to, unit)
	}
	before := to.Processes("crmd")
	c.run(to, "systemctl", "restart", "quorate.target")
	if now := to.Processes("crmd"); len(now) != 1 || slices.Equal(now, before) {
		t.Errorf("systemctl restart quorate.target did not replace crmd: its PIDs are %v and were %v", now, before)
	}
	// Stop the target right after the restart, while all units are still starting.
	to = c.stopAndRestart(to, "quorate.target")
	c.run(to, "systemctl", "restart", "pacemaker")
	c.awaitOnline(c.members()...)
	if out := c.try(to, "systemctl", "--failed", "--no-legend", "--plain").Stdout; strings.Contains(out, "quorate") || strings.Contains(out, "pacemaker") {
		t.Errorf("some units failed although every stop was clean:\n%s", out)
	}
	c.awaitWebNode(settleTimeout)
}

// This test checks that no systemd unit ends up in the failed state if the cluster stack is stopped while one of
// its daemons is still starting.
func TestUnitsDoNotFailWhenStoppedDuringStartup(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	n := c.members()[0]
	for _, tc := range []struct{ daemon, start, stop string }{
		{"quorate-messagingd", "corosync", "corosync"},
		{"quorate-messagingd", "pacemaker", "corosync"},
		{"quorate-messagingd", "quorate.target", "quorate.target"},
		{"quorate-crmd", "pacemaker", "pacemaker"},
		{"quorate-crmd", "pacemaker", "corosync"},
		{"quorate-crmd", "quorate.target", "pacemaker"},
	} {
		// Block the daemon's start by ordering it after a unit that never finishes starting.
		c.run(n, "systemd-run", "--no-block", "--collect", "--unit=obstacle", "--service-type=oneshot",
			"--property=Before="+tc.daemon+".service", "sleep", "infinity")
		c.run(n, "systemctl", "start", "--no-block", tc.start)
		c.awaitLine(n, "pgrep -af '^(/usr/bin/)?systemctl start'", tc.daemon)
		c.run(n, "systemctl", "stop", tc.stop)
		c.run(n, "systemctl", "stop", "obstacle")
		c.run(n, "systemctl", "stop", "quorate.target", "pacemaker", "corosync")
		if out := c.run(n, "systemctl", "list-units", "--failed", "--no-legend", "--plain", "quorate*", "pacemaker*", "corosync*"); out != "" {
			t.Errorf("after start %s and stop %s, while %s was starting:\n%s", tc.start, tc.stop, tc.daemon, out)
			c.run(n, "systemctl", "reset-failed")
		}
	}
	// Check that "systemctl start" does fail if the daemon cannot start because its configuration is broken.
	c.run(n, "sh", "-c", "echo 'totem {' >/etc/corosync/corosync.conf")
	if r := c.try(n, "systemctl", "start", "corosync"); r.Err() == nil {
		t.Error("systemctl start corosync succeeded with a broken corosync.conf")
	}
	c.run(n, "systemctl", "stop", "quorate-messagingd")
}

// stopAndRestart stops the given unit on the active node and checks that no daemon or resource is running when
// systemctl returns. It then starts the node again and returns the node that now runs the web group.
func (c *cluster) stopAndRestart(active *lab.Node, unit string) *lab.Node {
	c.t.Helper()
	c.run(active, "systemctl", "stop", unit)
	for _, d := range append(daemons(), daemonName{name: "nginx"}) {
		if len(active.Processes(d.name)) > 0 {
			c.t.Errorf("%s still runs after systemctl stop %s", d.name, unit)
		}
	}
	to := c.awaitMove(active, settleTimeout)
	c.run(active, "systemctl", "start", "quorate.target")
	if len(active.Processes("crmd")) != 1 {
		c.t.Errorf("crmd is not running after systemctl start quorate.target")
	}
	c.awaitOnline(c.members()...)
	return to
}

// When a machine shuts down, its resources move away first, and the cluster does not treat the node as lost.
func TestMachineShutdownMovesResourcesAway(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
	active.Exec(t.Context(), "systemctl", "poweroff")
	c.logMeasurement("systemctl poweroff of the active node: downtime", c.awaitTakeover(client, active).Duration())
	to := c.awaitMove(active, settleTimeout)
	c.awaitStatus(to, settleTimeout, "the node has halted without becoming unclean", func(s *lab.Status) error {
		if len(s.Unclean()) > 0 {
			t.Errorf("unclean nodes: %v", s.Unclean())
		}
		// The services can move before the node has left the cluster. Wait until the node has halted, because
		// killing it any earlier would give the cluster a reason to fence it.
		if !active.Halted() {
			return fmt.Errorf("%s is still shutting down", active.Name)
		}
		return webRunsOn(to)(s)
	})
	active.Kill() // The node has halted, but its container must still be killed before it can boot again.
	c.boot(active)
	c.awaitOnline(c.members()...)
	if r := c.Fence().Records(); len(r) > 0 {
		t.Errorf("a node was fenced after a clean shutdown: %v", r)
	}
}

// This test checks that a DC can finish shutting down after its scheduler is killed. systemd does not restart the
// scheduler during a shutdown, so the DC cannot schedule its own shutdown and must hand the DC role to another
// node.
func TestShutdownCompletesAfterSchedulerCrash(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.otherNode(), noFencing)
	n := c.dc()
	c.run(n, "crm", "configure", "primitive", "slow", "ocf:pacemaker:Dummy", "params", "op_sleep=2")
	c.run(n, "crm_resource", "--wait")
	// Suspend the scheduler, so that it cannot plan the shutdown in the moment before the test kills it.
	n.Signal("pengined", syscall.SIGSTOP)
	c.run(n, "systemctl", "stop", "--no-block", "pacemaker")
	c.awaitLine(n, "systemctl show -P ActiveState quorate-crmd", "deactivating")
	n.Signal("pengined", syscall.SIGKILL)
	c.awaitLine(n, "systemctl show -P ActiveState pacemaker", "inactive")
	one := c.otherNode(n)
	c.awaitOnline(one, c.otherNode(n, one))
	c.awaitLine(one, "crm_mon -1", "slow.*Started")
}
