// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// slowService is a healthy service that takes six seconds to stop.
const slowService = idleService + "ExecStop=/bin/sleep 6\n"

// clusterWithSlowService starts three nodes with fencing, and installs the units slow.service and app.service.
func clusterWithSlowService(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.must(n.WriteFile("/etc/systemd/system/slow.service", 0o644, slowService))
		c.must(n.WriteFile("/etc/systemd/system/app.service", 0o644, idleService))
	}
	c.onAll("systemctl daemon-reload")
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.configure(c.Node(1), options{"stonith-enabled": "true"}, fenceDevice)
	return c
}

// startUnitOn adds a resource for the named unit, and waits until it runs on the given node.
func (c *cluster) startUnitOn(unit string, n *lab.Node) {
	c.t.Helper()
	c.crmConfigure(n, fmt.Sprintf("primitive %[1]s systemd:%[1]s op monitor interval=2s op stop timeout=60s\n"+
		"location %[1]s-home %[1]s 100: %[2]s", unit, n.Name))
	c.awaitResourceOn(unit, n)
	c.awaitIdle()
}

// expectNoFencing fails the test if any node is fenced within the given period.
func (c *cluster) expectNoFencing(period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "no node is fenced", func() error {
		if r := c.Fence().Records(); len(r) > 0 {
			return fmt.Errorf("%s was fenced", r[0].Node)
		}
		return nil
	})
}

// This test checks that the cluster recovers a failed service even if the DC's controller
// hangs while the DC is shutting down. Normally, systemd's watchdog detects a hung controller,
// but systemd turns that watchdog off when the unit begins to stop. The controller therefore
// needs a watchdog of its own during the shutdown.
func TestServiceIsRecoveredIfDCHangsDuringItsShutdown(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"control", "draining"} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithSlowService(t)
			dc := c.dc()
			other := c.otherNode(dc)
			c.startUnitOn("slow", dc)
			c.startUnitOn("app", other)
			if name == "draining" {
				c.run(dc, "systemctl", "stop", "--no-block", "pacemaker")
				c.awaitLine(dc, "systemctl show -P ActiveState slow", "deactivating")
			}
			dc.Signal("crmd", syscall.SIGSTOP)
			c.run(other, "systemctl", "kill", "--signal=KILL", "app")
			c.awaitLine(other, "systemctl show -P ActiveState app", "failed")
			lab.Until(t, 100*time.Second, "app runs again", func() error {
				for _, n := range c.members() {
					if n.Running() && c.try(n, "systemctl", "is-active", "app").Code == 0 {
						return nil
					}
				}
				return fmt.Errorf("app runs nowhere, and the former DC's controller has the PIDs %v", dc.Processes("crmd"))
			})
		})
	}
}

// This test checks that a badly timed restart of the cluster stack does not get a node fenced. An administrator
// requests the restart while the node is already stopping its resources because of an earlier shutdown or restart.
func TestStackRestartWhileResourcesStopCausesNoFencing(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, first, second string }{
		{"control", "", "restart corosync pacemaker"},
		{"target after stop", "stop pacemaker", "restart quorate.target"},
		{"both units twice", "restart corosync pacemaker", "restart corosync pacemaker"},
		{"pacemaker after stop of stack", "stop pacemaker corosync", "restart pacemaker"},
		{"start of the controller", "stop pacemaker corosync", "start quorate-crmd corosync pacemaker"},
		{"start after stop of stack", "stop quorate.target", "start quorate.target"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithSlowService(t)
			n := c.otherNode(c.dc())
			c.startUnitOn("slow", n)
			if tc.first != "" {
				c.run(n, strings.Fields("systemctl --no-block "+tc.first)...)
				c.awaitLine(n, "systemctl show -P ActiveState slow", "deactivating")
			}
			c.run(n, strings.Fields("systemctl --no-block "+tc.second)...)
			c.expectNoFencing(25 * time.Second)
			c.awaitOnline(c.members()...)
		})
	}
}

// This test checks that systemd kills no daemon while a node is slow to stop its resources.
// The stop takes longer than the daemons' stop timeouts and watchdog intervals. The test
// requests a restart twice, which makes systemd tell all daemons to stop. It then reloads
// systemd repeatedly.
func TestDaemonsAreNotKilledWhileResourcesStopSlowly(t *testing.T) {
	t.Parallel()
	c := clusterWithSlowService(t)
	n := c.otherNode(c.dc())
	c.must(n.WriteFile("/etc/systemd/system/slow.service", 0o644, idleService+"ExecStop=/bin/sleep 35\n"))
	c.run(n, "systemctl", "daemon-reload")
	c.startUnitOn("slow", n)
	c.run(n, "systemctl", "--no-block", "restart", "corosync", "pacemaker")
	c.awaitLine(n, "systemctl show -P ActiveState slow", "deactivating")
	c.run(n, "systemctl", "--no-block", "restart", "corosync", "pacemaker")
	for range 20 {
		c.expectNoFencing(2 * time.Second)
		c.run(n, "systemctl", "daemon-reload")
	}
	c.awaitOnline(c.members()...)
}

// This test checks that "systemctl restart corosync" stops a node's resources cleanly, even if pacemaker.service is in
// the failed state. The unit gets into that state when a daemon fails on its first attempt to start. Systemd then
// restarts the daemon and the node works, but the state of the unit does not change.
func TestCorosyncRestartIsCleanAfterEarlierDaemonFailure(t *testing.T) {
	t.Parallel()
	const failOnce = "[Service]\nExecStartPre=+/bin/sh -c '! rm /run/fail-once'\n"
	for _, tc := range []struct{ name, fault, units string }{
		{"control", "true", "corosync"},
		{"corosync", "touch /run/fail-once", "corosync"},
		{"both units", "touch /run/fail-once", "corosync pacemaker"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithSlowService(t)
			n := c.otherNode(c.dc())
			c.stop(n)
			c.must(n.WriteFile("/etc/systemd/system/quorate-crmd.service.d/once.conf", 0o644, failOnce))
			c.run(n, "sh", "-c", "systemctl daemon-reload; "+tc.fault)
			c.try(n, "systemctl", "start", "pacemaker")
			c.awaitOnline(c.members()...)
			c.startUnitOn("slow", n)
			c.run(n, strings.Fields("systemctl --no-block restart "+tc.units)...)
			c.expectNoFencing(14 * time.Second)
			c.awaitOnline(c.members()...)
		})
	}
}

// This test checks that "systemctl restart corosync" stops a node's resources cleanly, even if corosync.service and
// pacemaker.service are down. The node is first started with a mistake in corosync.conf. Once the file is corrected,
// the node joins the cluster by itself, but those two units stay down.
func TestCorosyncRestartIsCleanAfterConfigurationFix(t *testing.T) {
	t.Parallel()
	c := clusterWithSlowService(t)
	n := c.otherNode(c.dc())
	c.stop(n)
	c.run(n, "sh", "-c", "echo 'totem {' >>/etc/corosync/corosync.conf")
	c.try(n, "systemctl", "start", "pacemaker")
	c.run(n, "sed", "-i", "$d", "/etc/corosync/corosync.conf")
	c.awaitOnline(c.members()...)
	c.startUnitOn("slow", n)
	c.run(n, "systemctl", "--no-block", "restart", "corosync")
	c.expectNoFencing(14 * time.Second)
	c.awaitOnline(c.members()...)
}

// This test checks that powering off a machine causes no fencing if the machine's cluster stack is already stopping or
// restarting.
func TestPoweroffWhileResourcesStopCausesNoFencing(t *testing.T) {
	t.Parallel()
	for _, first := range []string{"stop pacemaker", "restart corosync"} {
		t.Run(first, func(t *testing.T) {
			c := clusterWithSlowService(t)
			dc := c.dc()
			n := c.otherNode(dc)
			c.startUnitOn("slow", n)
			c.run(n, strings.Fields("systemctl --no-block "+first)...)
			c.awaitLine(n, "systemctl show -P ActiveState slow", "deactivating")
			c.try(n, "systemctl", "poweroff")
			c.expectNoFencing(14 * time.Second)
			c.awaitOnline(dc, c.otherNode(dc, n))
		})
	}
}
