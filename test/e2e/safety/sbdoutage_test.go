// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test makes the only SBD disk unreachable from all nodes. It then checks that no node is
// reset by one additional fault or by a routine administrative command.
func TestRoutineEventsResetNoNodeDuringSBDDiskOutage(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, event := range map[string]func(c *sbdCluster){
		"control":      func(*sbdCluster) {},
		"cibd crashes": func(c *sbdCluster) { c.signalProcesses(3, "cibd", syscall.SIGKILL) },
		"cibd hangs":   func(c *sbdCluster) { c.signalProcesses(3, "cibd", syscall.SIGSTOP) },
		"lrmd crashes": func(c *sbdCluster) { c.signalProcesses(3, "lrmd", syscall.SIGKILL) },
		"pengined hangs": func(c *sbdCluster) {
			c.signalProcesses(c.currentDC(), "pengined", syscall.SIGSTOP)
			c.run(1, "crm_attribute -n batch-limit -v 7")
		},
		"reload":     func(c *sbdCluster) { c.run(1, "corosync-cfgtool -R") },
		"clean stop": func(c *sbdCluster) { c.stopPacemaker(3) },
		"stop in maintenance": func(c *sbdCluster) {
			c.run(1, "crm -w maintenance on")
			c.stopPacemaker(3)
		},
		"watchdog fencing is enabled": func(c *sbdCluster) { c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 10s") },
		"refresh":                     func(c *sbdCluster) { c.run(1, "crm_resource --refresh") },
	} {
		t.Run(title, func(t *testing.T) {
			c := newSBDCluster(t, bin, 3, []string{"a"})
			c.checkNotReset(3, shortFencingTimeout+3*time.Second)
			for n := 1; n <= 3; n++ {
				c.failDisk(n, "a")
			}
			c.checkNotReset(3, 10*time.Second)
			event(c)
			lab.For(t, 40*time.Second, "no node is reset", func() error {
				return errors.Join(c.resetOf(1), c.resetOf(2), c.resetOf(3))
			})
		})
	}
}

// This test checks that a crashed node can rejoin although its fencing keeps failing. One of two disks is unreachable
// from all nodes, so each attempt fails. In the control case, both
// disks work.
func TestNodeRejoinsWhileSBDFencingKeepsFailing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, lacksDisk bool) {
		c := newSBDCluster(t, bin, 3, []string{"a", "b"})
		c.run(1, "crm -w resource param sbd set pcmk_host_list node1,node2,node3")
		for n := 1; n <= 3 && lacksDisk; n++ {
			c.failDisk(n, "b")
		}
		c.powerOff(3)
		if lacksDisk {
			c.awaitOutput(1, "crm_mon -1", "Failed Fencing Actions")
		} else {
			c.awaitOutput(1, "sbd list", "reset")
		}
		c.boot(3)
		c.awaitService(1, 2, 3)
	})
}

// This test checks that the service does not run twice if SBD fencing is interrupted. Node2
// can reach neither the SBD disk nor node1. Node1 writes a poison pill for node2, and lrmd or
// crmd on node1 then crashes while the pill is still unread.
func TestInterruptedSBDFencingDoesNotDuplicateService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for _, daemon := range []string{"lrmd", "crmd"} {
		t.Run(daemon, func(t *testing.T) {
			c := newSBDCluster(t, bin, 2, []string{"a"})
			c.checkNotReset(2, shortFencingTimeout+3*time.Second)
			c.failDisk(2, "a")
			c.cutOffFromPeers(2)
			c.awaitOutput(1, "sbd list", "reset")
			c.signalProcesses(1, daemon, syscall.SIGKILL)
			c.checkSplit(30*time.Second, 2)
			c.awaitService(1)
			c.check(c.resetOf(1))
		})
	}
}
