// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/test/e2e/lab"
)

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
		c.write(name(n)+"/usr/sbin/fence_quorate_sbd", 0o755, "#!/bin/sh\nexec "+c.bin+"/quorate ocf fence_quorate_sbd \"$@\"\n")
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

// This test checks the fencing delay that is recommended in sbd.md. The delay must still work if one of three SBD disks
// hangs. After a network split, each of the two nodes writes a poison pill for its peer. The pill for node2 must be
// written at least a second before the pill for node1, or both nodes could be reset.
func TestHungSBDDiskDoesNotCancelFencingDelay(t *testing.T) {
	for title, tc := range map[string]struct {
		hung   []int
		params string
	}{
		"control with host list": {[]int{1}, ` pcmk_host_list="node1 node2"`},
		"hangs on node1":         {[]int{1}, ""},
		"hangs on both":          {[]int{1, 2}, ""},
	} {
		t.Run(title, func(t *testing.T) {
			c := sbdPair(t, "pcmk_delay_base=node1:5s"+tc.params)
			for _, n := range tc.hung {
				c.hangThirdDisk(n)
			}
			c.dropPackets("ip saddr . ip daddr { 127.0.0.11 . 127.0.0.12, 127.0.0.12 . 127.0.0.11 }")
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
			t.Logf("pills by target: %v", pills)
			if lead := pills[1] - pills[2]; lead < time.Second {
				t.Errorf("node1 leads by %v, but a watcher reads its slot only once a second", lead)
			}
		})
	}
}
