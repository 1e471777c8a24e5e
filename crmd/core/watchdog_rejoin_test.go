// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/wire"
)

// The ring pauses after a restarted controller has learned which node is the DC, but before the DC's join offer
// arrives. The controller must keep feeding the watchdog, because the previous controller's lease is still valid.
func TestWatchdogIsFedIfRingPausesDuringJoin(t *testing.T) {
	const token = 10 * time.Second
	for name, pausesAt := range map[string]func(*wire.Message) bool{
		"before the votes": func(m *wire.Message) bool { return m.Vote != nil },
		"before the offer": func(m *wire.Message) bool { return m.Offer != nil },
		"after the offer":  func(m *wire.Message) bool { return m.JoinAck != nil },
	} {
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
