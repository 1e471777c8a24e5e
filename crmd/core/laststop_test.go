// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that the watchdog does not reset the last node of a cluster that is shut down node by node.
// Node1 and node2 shut down cleanly. The controller of the idle node3 then restarts, and node3 shuts down too.
func TestLastNodeIsNotResetAfterControllerRestart(t *testing.T) {
	parallel(t)
	for _, wait := range variants(t, []time.Duration{0, 300 * time.Millisecond, time.Second, 3 * time.Second, 30 * time.Second}) {
		t.Run(fmt.Sprint(wait), func(t *testing.T) {
			c := clusterWithIdleNode3(t, "true")
			for i := range 2 {
				c.requestShutdown(i)
				c.runFor(10 * time.Second)
				c.crash(i)
				c.runFor(20 * time.Second)
			}
			if wait > 0 {
				c.killCRM(2, 100*time.Millisecond)
				c.runFor(wait)
			}
			c.requestShutdown(2)
			if c.runFor(time.Minute); c.resets > 0 {
				t.Errorf("%d resets", c.resets)
			}
		})
	}
}
