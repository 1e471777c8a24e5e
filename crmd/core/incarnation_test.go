// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// wantFencings fails the test unless a device has fenced the node exactly that many times.
func (c *cluster) wantFencings(node string, want int) {
	c.t.Helper()
	if got := c.fenced[node]; got != want {
		c.fatalf("%s was fenced %d times, want %d", node, got, want)
	}
}

// awaitRecovery waits until the cluster is idle and every resource runs on one node.
func (c *cluster) awaitRecovery(limit time.Duration) time.Duration {
	c.t.Helper()
	return c.waitFor("recovery", limit, func() bool { return c.idle() && c.allRunning() })
}

func TestFencingRunsADeviceAfterTheHistoryWasCleared(t *testing.T) {
	c := formed(t, 2700, fencing3())
	n := c.nodes[(c.dc().i+1)%3]
	for round := 1; round <= 3; round++ {
		c.crash(n.i)
		c.runFor(5 * time.Second)
		c.awaitRecovery(time.Minute)
		c.wantFencings(n.name, round)
		c.boot(n.i)
		c.runFor(10 * time.Second)
		c.dc().do(step.ClearFencing{Token: 7777, Node: "*"})
		c.runFor(time.Second)
	}
}
