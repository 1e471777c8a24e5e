// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that the readiness check fails for an SBD device whose every fencing must time out. That is
// the case if stonith-timeout does not exceed msgwait, which is 10 s here. In the control case, the check passes, and the service
// is recovered after its node has lost power.
func TestSBDIsNotReportedAsReadyIfMsgwaitOutlastsTheTimeout(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, isTooShort bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		if isTooShort {
			c.loadConfig(1, "property stonith-timeout=10s")
		}
		c.loadConfig(1, "property fencing-check-interval=1s")
		c.pause(8 * time.Second)
		readiness, _ := c.try(1, "stonith_admin --readiness") // The tool may fail if a node cannot be fenced.
		isProven := strings.Contains(readiness, "last proven able to fence node3")
		if isProven == isTooShort || strings.Contains(readiness, "msgwait is 10s") != isTooShort {
			t.Fatalf("the readiness check says:\n%s", readiness)
		}
		if isTooShort {
			return
		}
		c.powerOff(3)
		c.pause(35 * time.Second)
		if err := c.runsOn(1, 2)(); err != nil {
			t.Errorf("the service is not recovered: %v\nthe readiness check had said:\n%s", err, readiness)
		}
	})
}
