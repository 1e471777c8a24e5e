// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// clusterWithTicket returns two nodes with a running service that needs the ticket "site".
func clusterWithTicket(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 2)
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service+"\nrsc_ticket needs site: svc loss-policy=stop")
	c.run(1, "crm_ticket --ticket site --grant --force")
	c.awaitService(1, 2)
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
	return c
}

// wantTicket checks that the ticket stays granted and its service keeps running.
func (c *cluster) wantTicket() {
	c.t.Helper()
	c.pause(15 * time.Second)
	c.wantNoInstanceStopped()
	if out, _ := c.try(1, "crm_ticket --ticket site --get-attr granted"); out != "true\n" || c.fencings() > 0 {
		c.t.Errorf("%d fencings, and the ticket has granted=%q", c.fencings(), out)
	}
}

// This test checks that a node keeps its transient attributes if its controller hangs while the partitions merge
// after a network outage. The node's CIB daemon keeps running throughout.
func TestAttributesSurviveMergeWhileControllerHangs(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "outage"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			if fault == "outage" {
				c.splitAll()
			}
			c.signalProcesses(3, "crmd", syscall.SIGSTOP)
			if fault == "outage" {
				c.mergeAll()
			}
			c.pause(5 * time.Second)
			c.signalProcesses(3, "crmd", syscall.SIGCONT)
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}

// This test checks that an outdated CIB replica does not overwrite newer attribute values when it rejoins. Node3
// is taken out of standby while its CIB daemon hangs, and must not go back into standby when the daemon resumes.
func TestNodeStaysOutOfStandbyWhenItsHungCIBDaemonResumes(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "messagingd"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.run(1, "crm_attribute -N node3 -l reboot -n standby -v on")
			c.awaitText("actions.log", "stop node3")
			c.awaitIdle(1)
			c.signalProcesses(3, "cibd", syscall.SIGSTOP)
			if fault == "messagingd" {
				c.signalProcesses(3, "messagingd", syscall.SIGKILL)
			}
			c.pause(2 * time.Second)
			c.run(1, "crm_attribute -N node3 -l reboot -n standby -v off")
			c.awaitText("actions.log", "start node3")
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "cibd", syscall.SIGCONT)
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}

// This test checks that a node keeps its transient attributes if its controller crashes during a network outage
// and restarts only after the partitions have merged.
func TestAttributesSurviveControllerCrashDuringOutage(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "outage"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "crmd")
			if fault == "outage" {
				c.splitAll()
				c.pause(4 * time.Second)
			}
			supervisor := c.running[supervisor{3, "crmd"}].Process
			c.check(supervisor.Signal(syscall.SIGSTOP))
			c.signalProcesses(3, "crmd", syscall.SIGKILL)
			if fault == "outage" {
				c.mergeAll()
			}
			c.pause(time.Second)
			c.check(supervisor.Signal(syscall.SIGCONT))
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}

// This test checks that node1 and node2 keep running their resources if the CIB daemon of node3 hangs while the
// partitions merge after a network outage.
func TestHungCIBDaemonDuringMergeDoesNotAffectPeers(t *testing.T) {
	c := clusterWithAttributes(t, 0, "")
	c.splitAll()
	c.pause(2 * time.Second)
	c.signalProcesses(3, "cibd", syscall.SIGSTOP)
	c.mergeAll()
	c.pause(40 * time.Second)
	c.run(1, "crm_attribute -n batch-limit -v 10")
	if actions := c.read("actions.log"); strings.Contains(actions, "stop node1") || strings.Contains(actions, "stop node2") {
		t.Errorf("a healthy instance was stopped:\n%s", actions)
	}
}

// This test checks that a ticket stays granted if the messaging daemons of all nodes crash. The CIB daemons keep
// running, so the status section, which holds the ticket, must survive.
func TestTicketSurvivesCrashOfBothMessagingDaemons(t *testing.T) {
	c := clusterWithTicket(t)
	c.signalProcesses(1, "messagingd", syscall.SIGKILL)
	c.signalProcesses(2, "messagingd", syscall.SIGKILL)
	c.wantTicket()
}

// This test checks that an attribute update is not lost during a restart of messagingd. The cluster acknowledges the
// update while messagingd is restarting on the node that the attribute belongs to.
func TestAttributeUpdateSurvivesMessagingRestart(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "messagingd"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.run(1, "attrd_updater -N node3 -n site -U old")
			if fault == "messagingd" {
				c.signalProcesses(3, "messagingd", syscall.SIGKILL)
			}
			c.run(1, "attrd_updater -N node3 -n site -U new")
			c.pause(4 * time.Second)
			if out := c.run(1, "attrd_updater -Q -N node3 -n site"); !strings.Contains(out, `value="new"`) {
				t.Errorf("the update was undone: %s", out)
			}
		})
	}
}
