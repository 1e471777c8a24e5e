// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// The executor is stopped, so each attempt to feed the watchdog fails. Stopping the executor also postpones the reset
// by up to a second. The node must not retract its self-fencing record in that time, or nobody could fence it.
func TestLateWatchdogStillFencesItsNode(t *testing.T) {
	for _, late := range []time.Duration{-time.Millisecond, 100 * time.Millisecond, time.Second} {
		t.Run(late.String(), func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.pinToNode3()
			n := c.nodes[2]
			n.noWatchdog = true
			n.feeds++ // This cancels the punctual reset.
			c.after(n.lease.FedAt+n.lease.Timeout+late-c.now, func() { c.crash(2) })
			if c.runFor(time.Minute); !c.allRunning() {
				c.fatalf("the resources of node3 were not recovered")
			}
		})
	}
}
