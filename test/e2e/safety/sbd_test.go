// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/lab"
)

// separateAddresses drops all packets between two nft sets of addresses.
func (c *cluster) separateAddresses(a, b string) {
	c.dropPackets(fmt.Sprintf("ip saddr %s ip daddr %s drop; ip saddr %[2]s ip daddr %[1]s", a, b))
}

// sbdPair starts two nodes that use fence_quorate_sbd with three disks. Each node reaches the third disk through
// its own symbolic link. A sleeping process stands in for the sbd daemon, so no watchdog is armed.
func sbdPair(t *testing.T, params string) *cluster {
	c := newCluster(t, 2)
	for _, disk := range []string{"a", "b", "c"} {
		c.write(disk, 0o600, strings.Repeat("\x00", 1<<20))
		c.run(1, "sbd -d "+c.path(disk)+" -2 0 create")
		c.run(1, "sbd -d "+c.path(disk)+" allocate node1")
		c.run(1, "sbd -d "+c.path(disk)+" allocate node2")
	}
	c.check(os.Symlink("/bin/sleep", c.path("sbd")))
	for n := 1; n <= 2; n++ {
		watcher := c.spawn(n, c.path("sbd"), "300")
		t.Cleanup(func() { _ = watcher.Process.Kill() })
		c.write(name(n)+"/run/sbd.pid", 0o644, strconv.Itoa(watcher.Process.Pid))
		c.check(os.Symlink(c.path("c"), c.path(name(n), "c")))
		c.write(name(n)+"/etc/default/sbd", 0o644, "SBD_DEVICE="+c.path("a")+";"+c.path("b")+";"+c.path(name(n), "c")+"\n")
		c.write(name(n)+"/usr/sbin/fence_quorate_sbd", 0o755, "#!/bin/sh\nexec "+c.Bin+"/quorate ocf fence_quorate_sbd \"$@\"\n")
	}
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, service+"\nlocation home svc 100: node1\nprimitive sbd stonith:fence_quorate_sbd params "+params)
	c.awaitService(1)
	c.pause(3 * time.Second)
	c.awaitIdle(1)
	return c
}

// hangThirdDisk makes the third SBD disk hang for one node. It replaces the node's symbolic link with a file and
// takes a lease (F_SETLEASE) on the file, which blocks every attempt to open the file.
func (c *cluster) hangThirdDisk(node int) {
	c.check(os.Remove(c.path(name(node), "c")))
	f, err := os.Create(c.path(name(node), "c"))
	c.check(err)
	c.t.Cleanup(func() { _ = f.Close() })
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK)
	c.check(err)
}

// moveServiceByHandAndIsolateNode1 turns on maintenance mode, moves the service by hand to node1, which was idle,
// and disconnects node1 from the other nodes.
func (c *sbdCluster) moveServiceByHandAndIsolateNode1(size int) {
	c.loadConfig(2, "location device sbd inf: node2")
	c.awaitIdle(2)
	c.run(2, "crm -w maintenance on")
	c.check(os.Rename(c.path("active-"+name(size)), c.path("active-node1")))
	c.cutOffFromPeers(1)
	if size == 2 {
		c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      1")
	} else {
		c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
	}
	c.awaitOutput(2, "crm_mon -1", "UNCLEAN")
}

// endMaintenanceWithoutNode1 refreshes the service, ends maintenance mode, and checks that the service never runs
// on two nodes.
func (c *sbdCluster) endMaintenanceWithoutNode1(size int) {
	out, err := c.try(2, "crm resource refresh svc")
	c.t.Logf("refresh: %s (error: %v)", out, err)
	c.t.Log("slots: ", c.run(2, "sbd -d "+c.path("a")+" list"))
	c.run(2, "crm maintenance off")
	defer func() { c.t.Log(c.run(2, "stonith_admin --history node1")) }()
	c.checkOneInstanceWithWatchdogs(size, 20*time.Second)
}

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
	c.Bin = bin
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
		c.write(name(n)+"/usr/sbin/fence_quorate_sbd", 0o755, "#!/bin/sh\nexec "+c.Bin+"/quorate ocf fence_quorate_sbd \"$@\"\n")
		c.setSlotName(n, name(n))
		c.boot(n)
	}
	c.awaitOnline(nodes...)
	c.loadConfig(1, fmt.Sprintf("property stonith-timeout=%v\nprimitive sbd stonith:fence_quorate_sbd\n%s\nlocation home svc 100: %s",
		shortFencingTimeout, service, name(size)))
	c.awaitService(size)
	c.awaitTerms(nodes, func(t storedTerms) bool { return t.SBD })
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

// awaitReset waits until a node resets itself. It then powers the node off and renames its log, so that the next
// boot begins with an empty log.
func (c *sbdCluster) awaitReset(node int) {
	c.t.Helper()
	c.awaitText(name(node)+".log", resetMessage)
	c.powerOff(node)
	c.check(os.Rename(c.path(name(node)+".log"), c.path(name(node)+"-before-reset.log")))
}

// This test checks that SBD can fence a node whose stack was restarted in maintenance mode. Node3 frees its SBD
// slots when its stack stops. It must become fenceable again when the stack starts, even though one of the three
// disks is unreachable at that time.
func TestSBDFencesNodeAfterRestartInMaintenance(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a", "b", "c"})
	c.run(1, "crm -w maintenance on")
	c.stopPacemaker(3)
	c.checkStoppedUnarmed(3)
	c.run(1, "stonith_admin --list node3")
	c.failDisk(3, "b")
	c.startPacemaker(3)
	c.awaitOnline(1, 2, 3)
	c.run(1, "crm -w maintenance off")
	c.cutOffFromPeers(3)
	c.awaitReset(3)
	c.awaitService(1, 2)
}

// This test checks that a cluster can be shut down after its only SBD disk has failed on all nodes. The
// administrator stops the Pacemaker daemons on each node, and no node may be reset.
func TestClusterStopsCleanlyAfterSBDDiskFailure(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.checkNotReset(3, shortFencingTimeout)
	c.write("slow-stop", 0o644, "6")
	for n := 1; n <= 3; n++ {
		c.failDisk(n, "a")
	}
	for n := 1; n <= 3; n++ {
		c.stopPacemaker(n)
		c.checkStoppedUnarmed(n)
	}
}

// Node2 can reach neither the SBD disk nor node1. Node1 writes a poison pill for node2, and its executor then crashes
// while the pill is still unread.
func TestInterruptedSBDFencingDoesNotDuplicateService(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 2, []string{"a"})
	c.checkNotReset(2, shortFencingTimeout+3*time.Second)
	c.failDisk(2, "a")
	c.cutOffFromPeers(2)
	c.awaitOutput(1, "sbd list", "reset")
	c.signalProcesses(1, "lrmd", syscall.SIGKILL)
	c.checkOneInstanceWithWatchdogs(2, 30*time.Second)
	c.awaitService(1)
	c.check(c.resetOf(1))
}

// The cluster uses two_node, so a disconnected node keeps quorum. In maintenance mode, the service is moved by hand to
// node1. Node1 is then disconnected and its stack is stopped, so nothing on node1 reads the pill. The service must not
// run on two nodes after maintenance ends.
func TestUnreadPoisonPillDoesNotCountAsFencingInTwoNodeCluster(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 2, []string{"a"})
	c.moveServiceByHandAndIsolateNode1(2)
	c.stopPacemaker(1)
	c.endMaintenanceWithoutNode1(2)
}

// This test checks that a disconnected node frees its SBD slots when its stack is stopped in maintenance mode, even if
// the cluster used watchdog fencing earlier.
func TestSBDSlotsAreFreedAfterWatchdogFencingIsDisabled(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 10s")
	c.awaitWatchdogRecords(1, 2, 3)
	c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 0")
	c.awaitTerms([]int{1, 2, 3}, func(t storedTerms) bool { return t.Watchdog == 0 })
	c.moveServiceByHandAndIsolateNode1(3)
	c.stopPacemaker(1)
	c.endMaintenanceWithoutNode1(3)
}

// All nodes lose power in maintenance mode. Node2 and node3 start again. On node1, the administrator starts the service
// by hand but does not start the stack, so nothing there reads a poison pill. The service must not run on two nodes
// after maintenance ends.
func TestSBDCannotFenceNodeWithoutClusterStack(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.run(2, "crm -w maintenance on")
	c.powerOff(1, 2, 3)
	c.cutOffFromPeers(1)
	c.boot(2)
	c.boot(3)
	c.awaitOnline(2, 3)
	c.awaitIdle(2)
	c.write("active-node1", 0o644, "")
	c.run(2, "crm maintenance off")
	c.checkOneInstanceWithWatchdogs(3, 25*time.Second)
}

// Every fencing through SBD times out unless its timeout exceeds msgwait, which is 10 s here. A level with two devices
// switches the node off instead of rebooting it, so pcmk_reboot_timeout does not apply to such a level.
func TestSBDIsNotReportedAsReadyIfMsgwaitOutlastsTheTimeout(t *testing.T) {
	const proven = "last proven able to fence node3"
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	wantNotReady := func() {
		t.Helper()
		c.pause(8 * time.Second)
		lab.Until(t, limit, "the readiness check names msgwait", func() error {
			readiness, _ := c.try(1, "stonith_admin --readiness") // The tool fails if a node cannot be fenced.
			if strings.Contains(readiness, proven) {
				t.Fatalf("the readiness check says:\n%s", readiness)
			}
			if !strings.Contains(readiness, "msgwait is 10s") {
				return errors.New(readiness)
			}
			return nil
		})
	}
	c.loadConfig(1, "property stonith-timeout=10s fencing-check-interval=1s")
	wantNotReady()
	c.loadConfig(1, fenceDevice+"fencing_topology sbd,switch\nprimitive sbd stonith:fence_quorate_sbd params pcmk_reboot_timeout=30s")
	wantNotReady()
	c.run(1, "crm_resource -r sbd -p pcmk_off_timeout -v 30s")
	c.awaitOutput(1, "stonith_admin --readiness", proven)
}

// This test checks the fencing delay that is recommended in sbd.md. The delay must still work if one of three SBD disks
// hangs on node1. After a network split, each of the two nodes writes a poison pill for its peer. The pill for node2
// must be written at least a second before the pill for node1, or both nodes could be reset.
func TestHungSBDDiskDoesNotCancelFencingDelay(t *testing.T) {
	c := sbdPair(t, "pcmk_delay_base=node1:5s")
	c.hangThirdDisk(1)
	c.separateAddresses("127.0.0.11", "127.0.0.12")
	began, pills := time.Now(), map[int]time.Duration{}
	lab.Until(t, limit, "both pills are written", func() error {
		const reset, slotSize = 2, 1024
		for n, disk := 1, c.read("a"); n <= 2; n++ {
			if disk[n*slotSize] == reset && pills[n] == 0 {
				pills[n] = time.Since(began)
			}
		}
		if len(pills) < 2 {
			return os.ErrNotExist
		}
		return nil
	})
	if lead := pills[1] - pills[2]; lead < time.Second {
		t.Errorf("node1 leads by %v, but a watcher reads its slot only once a second", lead)
	}
}
