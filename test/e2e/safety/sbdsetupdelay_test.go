// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// beginWatchingDiskOnNode3 starts a cluster without SBD, in which node3 runs the service. It then follows the manual
// setup of docs/operations/sbd.md on node3: it formats a disk with a msgwait of 40 s, and restarts lrmd with that disk
// and the given value of SBD_DELAY_START.
func beginWatchingDiskOnNode3(t *testing.T, bin, fencing, delay string) *cluster {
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
	c.signal(3, "lrmd", syscall.SIGTERM)
	c.running[supervisor{3, "lrmd"}] = c.spawn(3, "env",
		"SBD_DEVICE="+c.path("disk"), "SBD_OPTS=-nnode3", "SBD_DELAY_START="+delay,
		"quorate", "run", "--root", c.path("node3"), "--only", "lrmd")
	return c
}

// This test checks that SBD can be set up on a running node that has SBD_DELAY_START=yes. If the restarted lrmd
// did not answer the controller during that delay, the power switch would fence the healthy node. The control case has no
// delay.
func TestSettingUpSBDWithStartDelayCausesNoFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	t.Parallel()
	for title, delay := range map[string]string{"control": "no", "start delay": "yes"} {
		t.Run(title, func(t *testing.T) {
			c := beginWatchingDiskOnNode3(t, bin, fenceDevice, delay)
			c.checkNoFencing(50 * time.Second)
		})
	}
}

// This test is like the previous one, but SBD is the cluster's first fencing method, so fencing is still disabled
// during the setup. The service must not start on another node while it runs on node3.
func TestSettingUpSBDWithStartDelayDoesNotDuplicateService(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	t.Parallel()
	for title, delay := range map[string]string{"control": "no", "start delay": "yes"} {
		t.Run(title, func(t *testing.T) {
			c := beginWatchingDiskOnNode3(t, bin, noFencing, delay)
			c.checkAtMostOneInstance(50 * time.Second)
		})
	}
}
