// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// A network outage falls between two monitors of a connection. Afterward, the node must have been fenced or be connected.
// In the faulty case, the same monitor has failed and recovered earlier, while the connection was unmanaged.
func TestSecondOutageOfRemoteNodeIsNoticed(t *testing.T) {
	for title, first := range map[string]time.Duration{"control": 0, "fault": 150 * time.Second} {
		t.Run(title, func(t *testing.T) {
			c := withEditedRemotes(t, `interval="20s" timeout="10s"`, `interval="120s" timeout="10s"`)
			far := c.remote("far")
			c.setMeta("far", "is-managed", "false")
			c.runFor(5 * time.Second)
			if first > 0 {
				c.cutRemote(far, first)
				c.runFor(270 * time.Second)
			}
			c.setMeta("far", "is-managed", "true")
			c.runFor(5 * time.Second)
			if far.gen > 0 || !c.isPlacedOnRemotes() {
				c.fatalf("the node did not survive the first outage")
			}
			c.cutRemote(far, 20*time.Second)
			c.runFor(10 * time.Minute)
			t.Logf("the node was switched off %d times", far.gen)
			far.lrm.end("r0")
			c.waitFor("recovery of r0", time.Hour, c.allRunning)
		})
	}
}

// The same holds for a guest node with the default timeouts, whose container was unmanaged during the first outage.
func TestSecondOutageOfGuestNodeIsNoticed(t *testing.T) {
	for title, first := range map[string]time.Duration{"control": 0, "fault": 100 * time.Second} {
		t.Run(title, func(t *testing.T) {
			c := withEditedRemotes(t)
			inner := c.remote("inner")
			c.setMeta("vm", "is-managed", "false")
			c.runFor(5 * time.Second)
			if first > 0 {
				c.cutRemote(inner, first)
				c.runFor(4 * time.Minute)
			}
			c.setMeta("vm", "is-managed", "true")
			c.runFor(time.Minute)
			t.Logf("the guest was switched off %d times after the first outage", inner.gen)
			c.cutRemote(inner, 33*time.Second)
			c.runFor(10 * time.Minute)
			t.Logf("the guest was switched off %d times", inner.gen)
			inner.lrm.end("r1")
			c.waitFor("recovery of r1", time.Hour, c.allRunning)
		})
	}
}
