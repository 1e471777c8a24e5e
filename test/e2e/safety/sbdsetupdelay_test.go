// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// beginWatchingDiskOnNode3 follows the manual setup of docs/operations/sbd.md on node3, which runs the service. It
// restarts lrmd with a new disk and the given value of SBD_DELAY_START.
func beginWatchingDiskOnNode3(t *testing.T, bin, fencing, delay string) *cluster {
	c := clusterBeforeSBDSetup(t, bin, fencing)
	c.signal(3, "lrmd", syscall.SIGTERM)
	c.startExecutorOfNode3("SBD_DEVICE="+c.path("disk"), "SBD_DELAY_START="+delay)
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
