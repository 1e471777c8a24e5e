// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that an attribute change made during a network outage survives the merge of the partitions. Before
// the outage, node3 or one of its peers sets the attribute standby=on for node3. All nodes are then isolated from each
// other, and node3 sets standby=off. The test then stops node3's CIB daemon, and keeps it down until the daemon's saved
// snapshot has expired. After the merge, the value must still be "off".
func TestAttributeUpdateSurvivesLongOutageOfCIBDaemon(t *testing.T) {
	t.Parallel()
	for title, setter := range map[string]int{"first set by the node": 3, "first set by a peer": 1} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.run(setter, "crm_attribute -N node3 -l reboot -n standby -v on")
			c.awaitText("actions.log", "stop node3")
			c.awaitIdle(1)
			c.splitAll()
			c.pause(4 * time.Second)
			c.run(3, "crm_attribute -N node3 -l reboot -n standby -v off")
			c.pause(2 * time.Second)
			c.signal(3, "cibd", syscall.SIGTERM)
			c.pause(63 * time.Second)
			c.startDaemons(3, "cibd")
			c.awaitOutput(3, "attrd_updater -Q -N node3 -n standby", `value="off"`)
			c.pause(3 * time.Second)
			c.mergeAll()
			c.wantInstances(3)
			t.Log(c.run(1, "attrd_updater -Q -N node3 -n standby"))
		})
	}
}

// This test checks that a node's update of its own attribute wins over earlier updates by its peers. While all nodes
// are isolated, node1 and node2 put node3 in standby, once or twice. Then node3 turns its standby off. After the
// partitions merge, node3 must not be in standby, however often the peers made their request.
func TestLatestAttributeUpdateWinsWhenPartitionsMerge(t *testing.T) {
	t.Parallel()
	for title, requests := range map[string]int{"once": 1, "twice": 2} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.run(3, "crm_attribute -N node3 -l reboot -n standby -v off")
			c.splitAll()
			c.pause(4 * time.Second)
			for range requests {
				// Set the attribute on both node1 and node2, because the merge might keep the CIB status section
				// of either node.
				c.run(1, "crm_attribute -N node3 -l reboot -n standby -v on")
				c.run(2, "crm_attribute -N node3 -l reboot -n standby -v on")
			}
			c.run(3, "crm_attribute -N node3 -l reboot -n standby -v off")
			c.mergeAll()
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}

// This test checks that deleted fail counts do not come back from a CIB replica that has missed the cleanup. A cleanup
// deletes fail counts by name pattern. The test suspends cibd on node3 during the cleanup, and resumes it afterward.
func TestFailCountStaysClearedIfOneNodeMissesTheCleanup(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"control", "messagingd"} {
		t.Run(fault, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.run(1, "crm_resource -r svc --meta -p migration-threshold -v 1")
			c.awaitIdle(1)
			c.run(1, "crm_resource --fail -r svc -N node3")
			c.awaitText("actions.log", "stop node3")
			c.awaitIdle(1)
			c.signalProcesses(3, "cibd", syscall.SIGSTOP)
			if fault == "messagingd" {
				c.signalProcesses(3, "messagingd", syscall.SIGKILL)
			}
			c.pause(2 * time.Second)
			c.awaitOutput(1, "crmadmin -S node3", "S_NOT_DC") // On a busy machine, the node takes longer to rejoin.
			// The cleanup command clears the fail count. It then reports an error, because node3 cannot erase the
			// failed operation from its history.
			if out, _ := c.try(1, "crm_resource --cleanup -r svc -N node3"); !strings.Contains(out, "unusable on node3") {
				t.Fatalf("the cleanup did not report the outage of node3:\n%s", out)
			}
			c.awaitText("actions.log", "start node3")
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "cibd", syscall.SIGCONT)
			c.wantInstances(3)
			c.wantNoInstanceStopped()
			t.Log(c.run(1, "crm_failcount -G -r svc -N node3"))
		})
	}
}

// This test checks that a slow restart of cibd does not restore an old attribute value. The test restarts cibd on node3
// and delays its synchronization with the peers. Until that synchronization, node3's CIB has no status section. Node3's
// controller must not conclude that the section has been lost, because it would then write back outdated attribute
// values. During the delay, attribute queries on node3 must also return the current value, because agents make such
// queries.
func TestSlowRestartOfCIBDaemonDoesNotRevertAttribute(t *testing.T) {
	c := clusterWithAttributes(t, 0, "")
	c.run(1, "attrd_updater -N node3 -n lag -U old")
	c.awaitIdle(1)
	c.signalProcesses(3, "cibd", syscall.SIGSTOP)
	c.run(1, "attrd_updater -N node3 -n lag -U new")
	// Pause node2's cibd, so that the synchronization of node3's CIB has to wait for it.
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	c.signalProcesses(3, "cibd", syscall.SIGKILL)
	c.pause(time.Second)
	for _, query := range []string{"attrd_updater -n lag -Q", "crm_attribute -l reboot -n lag -G"} {
		if got, err := c.try(3, query); err != nil || !strings.Contains(got, "new") {
			t.Errorf("%s on the restarted node: got %q and %v, want the value new", query, got, err)
		}
	}
	c.signalProcesses(2, "cibd", syscall.SIGCONT)
	c.pause(5 * time.Second)
	if got := c.run(1, "crm_attribute -N node3 -l reboot -n lag -G"); !strings.Contains(got, "value=new") {
		t.Errorf("got %q, want the value new", got)
	}
}
