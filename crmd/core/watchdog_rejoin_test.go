// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// This test checks that a restarted controller keeps feeding the watchdog if the ring pauses while the controller
// is joining. In the critical case, the controller already knows which node is the DC, but has not received the
// DC's join offer. Feeding is allowed because the watchdog lease of the previous controller is still valid.
func TestRestartedControllerFeedsWatchdogWhileJoining(t *testing.T) {
	parallel(t)
	const token = 10 * time.Second
	for name, pausesAt := range namedVariants(t, map[string]func(*wire.Message) bool{
		"before the votes": func(m *wire.Message) bool { return m.Vote != nil },
		"before the offer": func(m *wire.Message) bool { return m.Offer != nil },
		"after the offer":  func(m *wire.Message) bool { return m.JoinAck != nil },
	}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.setRingTimeouts(token)
			c.pinToNode3()
			c.killCRM(2, time.Hour)
			c.runFor(100 * time.Millisecond)
			paused := false
			c.dropMessage = func(_, _ *simNode, m *wire.Message) bool {
				if !paused && pausesAt(m) {
					paused = true
					for _, n := range c.nodes {
						n.delayRingInput(token)
					}
				}
				return false
			}
			c.nodes[2].startCRM()
			c.setRingTimeouts(token)
			if c.runFor(time.Minute); !paused || c.resets > 0 {
				t.Errorf("the ring paused: %t; resets: %d", paused, c.resets)
			}
		})
	}
}
