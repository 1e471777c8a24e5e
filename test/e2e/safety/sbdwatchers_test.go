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

// An sbdCluster is a cluster that uses SBD with a fake watchdog. The SBD disks are regular files, which lrmd
// watches. Each node reaches each disk through its own symbolic link, so a test can make a disk fail for a single
// node.
type sbdCluster struct {
	*cluster
	disks []string
}

// shortFencingTimeout is the stonith-timeout of an sbdCluster. During the first
// stonith-timeout after joining the cluster, a node resets itself if it loses its SBD disks.
// Tests have to wait for that period to end, so the value is short.
const shortFencingTimeout = 15 * time.Second

// newSBDCluster starts a cluster that fences with fence_quorate_sbd, and runs the service on the node with the
// highest number.
func newSBDCluster(t *testing.T, bin string, size int, disks []string) *sbdCluster {
	c := &sbdCluster{newCluster(t, size), disks}
	c.bin = bin
	for _, disk := range disks {
		c.write(disk, 0o600, strings.Repeat("\x00", 1<<20))
		c.run(1, "sbd -d "+c.path(disk)+" create")
	}
	var nodes []int
	for n := 1; n <= size; n++ {
		nodes = append(nodes, n)
		for _, disk := range disks {
			c.attachDisk(n, disk)
		}
		c.write(name(n)+"/usr/sbin/fence_quorate_sbd", 0o755, "#!/bin/sh\nexec "+c.bin+"/quorate ocf fence_quorate_sbd \"$@\"\n")
		c.setSlotName(n, name(n))
		c.boot(n)
	}
	c.awaitOnline(nodes...)
	c.loadConfig(1, fmt.Sprintf("property stonith-timeout=%v\nprimitive sbd stonith:fence_quorate_sbd\n%s\nlocation home svc 100: %s",
		shortFencingTimeout, service, name(size)))
	c.awaitService(size)
	for _, n := range nodes {
		c.awaitSBDRecord(1, n, "true")
	}
	c.awaitIdle(1)
	return c
}

func (c *sbdCluster) attachDisk(node int, disk string) {
	c.check(os.Symlink(c.path(disk), c.path(name(node), disk)))
}

func (c *sbdCluster) failDisk(node int, disk string) { c.check(os.Remove(c.path(name(node), disk))) }

// setSlotName writes a node's SBD settings file with the given slot name. The settings take effect when the node's
// Pacemaker daemons start.
func (c *sbdCluster) setSlotName(node int, slot string) {
	var paths []string
	for _, disk := range c.disks {
		paths = append(paths, c.path(name(node), disk))
	}
	c.write(name(node)+"/etc/default/quorate", 0o644, "SBD_DEVICE="+strings.Join(paths, ";")+"\nSBD_OPTS=-n"+slot+"\n")
}

// startPacemaker starts all daemons except messagingd, with the variables of the node's settings file.
func (c *sbdCluster) startPacemaker(node int) {
	argv := append([]string{"env"}, strings.Fields(c.read(name(node)+"/etc/default/quorate"))...)
	argv = append(argv, "quorate", "run", "--root", c.path(name(node)), "--only", pacemakerDaemons)
	c.running[supervisor{node, pacemakerDaemons}] = c.spawn(node, argv...)
}

func (c *sbdCluster) stopPacemaker(node int) { c.signal(node, pacemakerDaemons, syscall.SIGTERM) }

func (c *sbdCluster) boot(node int) {
	c.startDaemons(node, "messagingd")
	c.startPacemaker(node)
}

func (c *sbdCluster) awaitSBDRecord(asked, node int, value string) {
	c.t.Helper()
	c.awaitOutput(asked, "crm_attribute -G -q -n self-fence-sbd -N "+name(node), value)
}

// awaitReset waits until a node resets itself. It then powers the node off and renames its log, so that the next
// boot begins with an empty log.
func (c *sbdCluster) awaitReset(node int) {
	c.t.Helper()
	c.awaitText(name(node)+".log", resetMessage)
	c.powerOff(node)
	c.check(os.Rename(c.path(name(node)+".log"), c.path(name(node)+"-before-reset.log")))
}

// resetOf returns an error if the node has reset itself. The text of the error is the log line that reports the
// reset.
func (c *sbdCluster) resetOf(node int) error {
	for line := range strings.Lines(c.read(name(node) + ".log")) {
		if strings.Contains(line, resetMessage) {
			return errors.New(line)
		}
	}
	return nil
}

func (c *sbdCluster) checkNotReset(node int, period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, name(node)+" keeps running", func() error { return c.resetOf(node) })
}

// checkSplit watches the cluster for the given period, and fails the test if the service runs on two nodes. If one of
// the given nodes resets itself during that period, checkSplit powers that node off.
func (c *sbdCluster) checkSplit(period time.Duration, nodes ...int) {
	c.t.Helper()
	isOff := map[int]bool{}
	lab.For(c.t, period, "at most one instance", func() error {
		for _, n := range nodes {
			if !isOff[n] && c.resetOf(n) != nil {
				c.t.Logf("%s was reset", name(n))
				isOff[n] = true
				c.powerOff(n)
			}
		}
		if active := c.activeNodes(); len(active) > 1 {
			return fmt.Errorf("the service runs on %v\n%s", active, c.run(1, "stonith_admin --history *"))
		}
		return nil
	})
}

// This test checks that a node does not trust an outdated value of its peer's node attribute self-fence-sbd. That
// attribute shows whether the peer watches an SBD slot. The cluster uses two_node, with the default wait_for_all.
//
// While node1 is shut down, node2 restarts its Pacemaker daemons with new settings, and stops watching its former
// slot. Node1 then starts only messagingd, which satisfies wait_for_all. The network splits before node1 starts
// its other daemons, so the CIB of node1 still has the old value. The service must not run on both nodes.
func TestOutdatedSBDAttributeDoesNotDuplicateServiceInTwoNodeCluster(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, change := range map[string]func(*sbdCluster){
		"control":       func(*sbdCluster) {},
		"new host name": func(c *sbdCluster) { c.setSlotName(2, "node2.example.org") },
		"no disks":      func(c *sbdCluster) { c.write("node2/etc/default/quorate", 0o644, "") },
	} {
		t.Run(title, func(t *testing.T) {
			c := newSBDCluster(t, bin, 2, []string{"a"})
			c.stopPacemaker(1)
			c.signal(1, "messagingd", syscall.SIGTERM)
			c.powerOff(1)
			c.stopPacemaker(2)
			change(c)
			c.startPacemaker(2)
			c.awaitOutput(2, "crm_mon -1", "Online: [ node2 ]")
			c.run(2, "stonith_admin --confirm node1")
			c.awaitService(2)

			c.startDaemons(1, "messagingd")
			c.awaitOutput(1, "corosync-quorumtool -s", "Quorate:          Yes")
			c.pause(2 * time.Second)
			c.cutOffFromPeers(2)
			c.startPacemaker(1)
			c.checkSplit(50*time.Second, 1, 2)
		})
	}
}

// This test checks that an old poison pill does not reset a healthy node. Node3 is fenced on request, and then
// boots while disk b is unreachable, so the pill stays on that disk. Later node3 loses disk a too, but keeps
// running because it has quorum. When disk b becomes reachable again, node3 must not be reset.
func TestOldPoisonPillDoesNotResetHealthyNode(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, hasOldPill bool) {
		c := newSBDCluster(t, bin, 3, []string{"a", "b"})
		c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
		c.awaitReset(3)
		c.awaitService(1, 2)
		if !hasOldPill {
			c.run(1, "sbd message node3 clear")
		}
		c.failDisk(3, "b")
		c.boot(3)
		c.awaitService(3)
		c.checkNotReset(3, shortFencingTimeout+5*time.Second)
		c.failDisk(3, "a")
		c.checkNotReset(3, 12*time.Second)
		t.Log("node3 runs without its disks, and disk b returns")
		c.attachDisk(3, "b")
		c.checkNotReset(3, 16*time.Second)
	})
}
