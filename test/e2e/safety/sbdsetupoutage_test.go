// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// startExecutorOfNode3 starts lrmd on node3 with the given environment variables.
func (c *cluster) startExecutorOfNode3(variables ...string) {
	argv := append([]string{"env", "SBD_OPTS=-nnode3"}, variables...)
	argv = append(argv, "quorate", "run", "--root", c.path("node3"), "--only", "lrmd")
	c.running[supervisor{3, "lrmd"}] = c.spawn(3, argv...)
}

// clusterBeforeSBDSetup starts three nodes with the given fencing configuration. Node3 runs the service, and its lrmd
// can be restarted alone. The file "disk" is formatted for SBD with a msgwait of 40 s.
func clusterBeforeSBDSetup(t *testing.T, bin, fencing string) *cluster {
	c := newCluster(t, 3)
	c.bin = bin
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fencing+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("disk", 0o600, strings.Repeat("\x00", 1<<20))
	c.run(1, "sbd -d "+c.path("disk")+" create -1 20")
	return c
}

// This test checks that a briefly stalled controller does not get its node fenced while SBD is set up with
// SBD_DELAY_START=yes. The controller stalls for 2 s just as lrmd restarts. In the control case, it does not stall.
func TestSettingUpSBDWhileControllerStallsCausesNoFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, stalls bool) {
		c := clusterBeforeSBDSetup(t, bin, fenceDevice)
		c.signal(3, "lrmd", syscall.SIGTERM)
		if stalls {
			c.signalProcesses(3, "crmd", syscall.SIGSTOP)
		}
		c.startExecutorOfNode3("SBD_DEVICE="+c.path("disk"), "SBD_DELAY_START=yes")
		c.pause(2 * time.Second)
		c.signalProcesses(3, "crmd", syscall.SIGCONT)
		c.checkNoFencing(25 * time.Second)
	})
}

// This test checks that repeated attempts to set up SBD with a missing disk do not get a healthy node fenced. The
// administrator restarts lrmd three times, 9 s apart. In the control case, the restarts have no SBD disk.
func TestRetryingSBDSetupWithMissingDiskCausesNoFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, hasMissingDisk bool) {
		c := clusterBeforeSBDSetup(t, bin, fenceDevice)
		device := ""
		if hasMissingDisk {
			device = c.path("missing")
		}
		for range 3 {
			c.signal(3, "lrmd", syscall.SIGTERM)
			c.startExecutorOfNode3("SBD_DEVICE=" + device)
			c.checkNoFencing(9 * time.Second)
		}
	})
}
