// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the surviving nodes keep feeding their watchdogs while a new ring waits for the quorum
// device. The new ring delivers no messages until the device has chosen a partition and the lost node's quorum
// lease has expired. With a quorum disk and default settings, the wait can take 8.5 s.
func TestWatchdogIsFedWhileWaitingForQuorumDevice(t *testing.T) {
	parallel(t)
	for _, hold := range variants(t, []time.Duration{0, 8500 * time.Millisecond, 30 * time.Second}) {
		t.Run(hold.String(), func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			for _, n := range c.nodes {
				n.handleEvent(step.RingTimeouts{Token: 800 * time.Millisecond, Consensus: 960 * time.Millisecond, Hold: hold})
			}
			c.pinToNode3()
			c.crash(2)
			for _, n := range c.nodes[:2] {
				n.delayRingInput(hold)
			}
			if c.runFor(2 * time.Minute); c.resets > 0 || !c.allRunning() {
				t.Errorf("%d resets; all resources run: %t", c.resets, c.allRunning())
			}
		})
	}
}
