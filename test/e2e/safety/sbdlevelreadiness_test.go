// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the readiness check fails for an SBD device that must time out in its fencing level.
// A level with two devices switches the node off instead of rebooting it, so pcmk_reboot_timeout does not apply. The
// remaining stonith-timeout does not exceed msgwait, which is 10 s. In the control case, pcmk_off_timeout is raised too.
func TestSBDInSharedLevelIsNotReportedAsReadyIfOffTimesOut(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, isOffTooShort bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.run(1, "crm_resource -r sbd -p pcmk_reboot_timeout -v 30s")
		if !isOffTooShort {
			c.run(1, "crm_resource -r sbd -p pcmk_off_timeout -v 30s")
		}
		c.loadConfig(1, fenceDevice+"fencing_topology sbd,switch\nproperty stonith-timeout=10s fencing-check-interval=1s")
		c.pause(8 * time.Second)
		readiness, _ := c.try(1, "stonith_admin --readiness") // The tool may fail if a node cannot be fenced.
		if strings.Contains(readiness, "last proven able to fence node3") == isOffTooShort {
			t.Fatalf("the readiness check says:\n%s", readiness)
		}
		if isOffTooShort {
			return
		}
		c.powerOff(3)
		c.pause(35 * time.Second)
		if err := c.runsOn(1, 2)(); err != nil {
			t.Errorf("the service is not recovered: %v\nthe readiness check had said:\n%s", err, readiness)
		}
	})
}
