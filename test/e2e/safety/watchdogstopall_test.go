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

// beginStoppingAllNodes runs "crm cluster stop --all" in the background. The returned function waits for its success.
func (c *cluster) beginStoppingAllNodes(via int) (wait func()) {
	done := make(chan error, 1)
	go func() {
		_, err := c.try(via, "crm cluster stop -y --all")
		done <- err
	}()
	return func() { c.check(<-done) }
}

// Five nodes are stopped while one of them runs an unmanaged service. That node's controller stalls briefly after it has
// requested its shutdown. The DC is switched off, and the other three nodes start again. They must not trust the
// disarmed watchdog of the service's node.
func TestStoppingAllNodesRetractsTheRecordOfASlowNode(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, stalls bool) {
		c := newCluster(t, 5)
		c.bin = bin
		c.startAsUnits(1, 2, 3, 4, 5)
		c.awaitOnline(1, 2, 3, 4, 5)
		dc := c.currentDC()
		// The DC orders the shutdowns from the last node to the first, and the holder must get its order first.
		members := slices.DeleteFunc([]int{5, 4, 3, 2, 1}, func(n int) bool { return n == dc })
		holder, others := members[0], members[1:]
		c.loadConfig(1, "property stonith-watchdog-timeout=20s\n"+service+"\nlocation home svc 100: "+name(holder))
		c.awaitService(holder)
		c.awaitWatchdogRecords(1, 2, 3, 4, 5)
		c.run(1, "crm -w resource unmanage svc")
		c.run(1, "crm_attribute -n transition-delay -v 2s") // The stall then always begins before the DC's order.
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

// The nodes are stopped one at a time. The last one loses quorum and stops the service. It must not be reset merely
// because a fence device is still started there.
func TestLastNodeIsNotResetOverAFenceDevice(t *testing.T) {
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
