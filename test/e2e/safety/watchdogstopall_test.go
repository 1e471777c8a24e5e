// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// beginStoppingAllNodes runs "crm cluster stop --all" in the background. The returned function waits for the
// command, and fails the test if the command failed.
func (c *cluster) beginStoppingAllNodes(via int) (wait func()) {
	done := make(chan error, 1)
	go func() {
		_, err := c.try(via, "crm cluster stop -y --all")
		done <- err
	}()
	return func() { c.check(<-done) }
}

// This test checks that the cluster does not rely on the disarmed watchdog of a node that was slow to shut down.
// One of five nodes, called the holder, runs an unmanaged service. An administrator stops all five nodes, and the
// holder's controller hangs briefly after it has requested its shutdown. The DC is then powered off. The three
// nodes that are neither the holder nor the DC start again. They must not assume that a watchdog has reset the
// holder.
func TestDisarmedWatchdogIsNotTrustedAfterSlowShutdown(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, stalls bool) {
		c := newCluster(t, 5)
		c.bin = bin
		c.startAsUnits(1, 2, 3, 4, 5)
		c.awaitOnline(1, 2, 3, 4, 5)
		dc := c.currentDC()
		// The DC sends its shutdown commands in descending order of node numbers. The test needs the service's node to
		// get the first command. Run the service on the highest-numbered node other than the DC.
		members := slices.DeleteFunc([]int{5, 4, 3, 2, 1}, func(n int) bool { return n == dc })
		holder, others := members[0], members[1:]
		c.loadConfig(1, "property stonith-watchdog-timeout=20s\n"+service+"\nlocation home svc 100: "+name(holder))
		c.awaitService(holder)
		c.awaitWatchdogRecords(1, 2, 3, 4, 5)
		c.run(1, "crm -w resource unmanage svc")
		// Delay each transition, so that the test can pause the controller before the DC tells that controller to shut
		// down.
		c.run(1, "crm_attribute -n transition-delay -v 2s")
		c.awaitIdle(1)

		awaitStop := c.beginStoppingAllNodes(others[0])
		c.awaitOutput(dc, "crm_attribute -G -q -l reboot -n shutdown -N "+name(holder), "")
		if stalls {
			began := time.Now()
			c.signalProcesses(holder, "crmd", syscall.SIGSTOP)
			lab.Until(t, 8*time.Second, "three nodes have stopped", func() error {
				if slices.ContainsFunc(others, func(n int) bool { return c.hasFile(name(n) + "/pacemaker.pid") }) {
					return os.ErrExist
				}
				return nil
			})
			c.signalProcesses(holder, "crmd", syscall.SIGCONT)
			t.Logf("the controller of %s stalled for %v", name(holder), time.Since(began))
		}
		awaitStop()
		c.checkStoppedUnarmed(holder)

		c.powerOff(dc)
		c.startAsUnits(others...)
		c.awaitOnline(others...)
		t.Log("record: ", c.run(others[0], "crm_attribute -G -q -n self-fence-watchdog -N "+name(holder)))
		c.run(others[0], "stonith_admin --confirm "+name(dc))
		c.run(others[0], "crm resource manage svc")
		c.checkOneInstanceWithWatchdogs(5, 45*time.Second)
	})
}

// This test checks that a node without quorum is not reset if its only active resource is a fence device. Node3
// and node2 are stopped one after the other, so node1 loses quorum and stops the service.
func TestActiveFenceDeviceCausesNoWatchdogReset(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, hasDevice bool) {
		c := clusterWithHostTools(t, bin, 1)
		if hasDevice {
			c.loadConfig(1, fenceDevice)
			c.awaitIdle(1)
		}
		c.run(1, "crm cluster stop -y node3")
		c.run(1, "crm cluster stop -y node2")
		lab.For(t, 12*time.Second, "node1 keeps running", func() error {
			if c.fileContains("node1.log", resetMessage)() == nil {
				return fmt.Errorf("node1 was reset:\n%s", c.run(1, "crm_mon -1"))
			}
			return nil
		})
	})
}
