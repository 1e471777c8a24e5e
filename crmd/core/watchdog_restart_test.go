// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The ring delivers nothing until it has noticed the loss of a node. A controller that is restarted
// during that pause gets no echo, although the lease of its predecessor is still valid.
func TestWatchdogIsFedAfterAControllerRestartWhileTheRingReforms(t *testing.T) {
	const token = 10 * time.Second
	for name, restart := range map[string]bool{"same controller": false, "restarted controller": true} {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.setRingTimeouts(token)
			c.pinToNode3()
			for _, n := range c.nodes {
				n.delayRingInput(token)
			}
			if restart {
				c.killCRM(2, time.Hour)
				c.runFor(100 * time.Millisecond)
				c.nodes[2].startCRM()
				c.nodes[2].delayRingInput(token) // The simulation forgets the delay with the old process.
				c.setRingTimeouts(token)
			}
			if c.runFor(time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}
