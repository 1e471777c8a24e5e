// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that the cluster notices a short network outage of a remote node. The outage begins and ends
// between two runs of the connection's monitor. Afterward, the cluster must either reconnect to the remote node or
// fence it, so that a later failure of r0 is recovered. The subtest "fault" adds an earlier outage while the
// connection is unmanaged. That outage makes the monitor fail once and then succeed again.
func TestSecondOutageOfRemoteNodeIsNoticed(t *testing.T) {
	parallel(t)
	for title, first := range namedVariants(t, map[string]time.Duration{"control": 0, "fault": 150 * time.Second}) {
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

// This test checks that the cluster notices a second network outage of a guest node that uses the default
// timeouts. The guest's container was unmanaged during the first outage. After the second outage, a failure of r1
// in the guest must still be recovered.
func TestSecondOutageOfGuestNodeIsNoticed(t *testing.T) {
	parallel(t)
	for title, first := range namedVariants(t, map[string]time.Duration{"control": 0, "fault": 100 * time.Second}) {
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
