// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// smallCIBDisks puts the CIB directory of each node on a small file system of its own.
func (c *cluster) smallCIBDisks(nodes ...int) {
	for _, n := range nodes {
		dir := c.path(name(n), "var/lib/pacemaker/cib")
		c.check(os.MkdirAll(dir, 0o750))
		c.check(syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"))
		c.t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	}
}

func (c *cluster) cibFiller(node int) string {
	return c.path(name(node), "var/lib/pacemaker/cib/filler")
}

func (c *cluster) fillCIBDisks(nodes ...int) {
	for _, n := range nodes {
		_ = os.WriteFile(c.cibFiller(n), make([]byte, 5<<20), 0o600) // The write fails once the disk is full.
	}
}

func (c *cluster) killCIBOf(nodes ...int) {
	for _, n := range nodes {
		for _, pid := range bare.Processes(c.path(name(n)), "cibd") {
			_ = syscall.Kill(pid, syscall.SIGKILL) // The process may have exited already.
		}
	}
}

// This test fills the CIB disks of all nodes and then powers off one node. The service must
// still be recovered. Commands that change only the CIB's status section must still work.
func TestStatusCommandsWorkOnFullCIBDisks(t *testing.T) {
	c := newCluster(t, 3)
	c.smallCIBDisks(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+"\nlocation prefer svc 100: node3")
	c.awaitService(3)
	defer c.logStatusAtEnd(1)
	c.fillCIBDisks(1, 2, 3)
	c.powerOff(3)
	c.awaitService(1, 2)
	c.killCIBOf(1, 2)
	c.pause(5 * time.Second)
	for _, line := range []string{
		"crm_attribute -l reboot -n score -v 1", "crm_attribute -l reboot -n score -v 1", "crm_attribute -l reboot -n score -D",
		"crm_attribute -l reboot -n score -D", "crm_attribute --promotion=svc -v 5", "crm_attribute --promotion=svc -D",
		"attrd_updater -n pingd -U 1", "attrd_updater -P ping -D", "crm_attribute -l reboot -P score -D",
		"crm_failcount -r svc -D", "crm_resource --cleanup", "crm_resource --refresh -r svc", "crm_node -l",
	} {
		if _, err := c.try(1, line); err != nil {
			t.Error(err)
		}
	}
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.awaitService(3)
	if c.fencings() != 1 {
		t.Errorf("got %d fencings, want 1", c.fencings())
	}
}

// This test checks that no acknowledged write is lost while daemons are killed, a disk fills up, a file is truncated
// and all nodes lose power. Clients write on all nodes throughout.
func TestWritesSurviveKillsAndFullDisks(t *testing.T) {
	c := newCluster(t, 3)
	c.smallCIBDisks(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing)
	var acknowledged sync.Map
	var total atomic.Int64
	awaitWrites := func() {
		goal := total.Load() + 20
		lab.Until(t, limit, "20 more writes are acknowledged", func() error {
			if missing := goal - total.Load(); missing > 0 {
				return fmt.Errorf("%d are missing", missing)
			}
			return nil
		})
	}
	write := func(round int, faults func()) {
		var stop atomic.Bool
		var writers sync.WaitGroup
		for n := 1; n <= 3; n++ {
			writers.Go(func() {
				for i := 0; !stop.Load(); i++ {
					key := fmt.Sprintf("k%d-%d-%d", round, n, i)
					if _, err := c.try(n, "crm_attribute -N node1 -l forever -v 1 -n "+key); err == nil {
						acknowledged.Store(key, true)
						total.Add(1)
					}
				}
			})
		}
		defer writers.Wait()
		defer stop.Store(true)
		faults()
	}
	write(0, func() {
		c.fillCIBDisks(2)
		for _, nodes := range [][]int{{1}, {2, 3}, {1, 2, 3}, {1, 3}, {2}} {
			awaitWrites()
			c.killCIBOf(nodes...)
		}
		awaitWrites()
		c.powerOff(1, 2, 3)
	})
	c.check(os.Remove(c.cibFiller(2)))
	c.start(2, 3)
	c.awaitOnline(2, 3)
	write(1, func() { awaitWrites(); c.powerOff(2, 3) })
	c.check(os.Truncate(c.path(name(2), "var/lib/pacemaker/cib/cib.xml"), 100))
	c.start(1, 2)
	c.pause(5 * time.Second)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	out := c.run(1, "cibadmin -Q -o nodes")
	for key := range acknowledged.Range {
		if !strings.Contains(out, fmt.Sprintf("name=%q", key)) {
			t.Errorf("the acknowledged write %s is lost", key)
		}
	}
}
