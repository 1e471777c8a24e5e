// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// The messaging daemon of node1 crashes and is restarted at once, while the ring is still waiting for the lost node3.
// Node1 and node2 form the next ring, so neither must be reset.
func TestWatchdogSparesANodeWhoseMessagingRestartsWhileTheRingReforms(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, tc := range map[string]struct{ loss, restart bool }{
		"control without restart": {true, false},
		"control without loss":    {false, true},
		"scenario":                {true, true},
	} {
		t.Run(title, func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin, "token: 10000")
			if tc.loss {
				c.cutOffFromPeers(3)
			}
			if c.pause(time.Second); tc.restart {
				c.signalProcesses(1, "messagingd", syscall.SIGKILL)
			}
			c.checkSurvivors(45 * time.Second)
		})
	}
}
