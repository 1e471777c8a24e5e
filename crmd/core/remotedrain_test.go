// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestResourceDoesNotReturnToDisconnectingRemoteNode(t *testing.T) {
	parallel(t)
	for name, rsc := range namedVariants(t, map[string]string{"far": "r0", "inner": "r1"}) {
		for _, takes := range variants(t, []time.Duration{time.Millisecond, time.Second}) {
			t.Run(name+" "+takes.String(), func(t *testing.T) {
				c := withEditedRemotes(t)
				r := c.remote(name)
				c.slow[name+" stop"] = takes
				announceShutdown(r)
				for limit := c.now + time.Minute; r.far.holder != "" && c.now < limit; {
					c.runFor(time.Millisecond)
				}
				c.cutRemote(r, time.Minute) // The remote daemon exits once the cluster has disconnected.
				c.runFor(5 * time.Second)
				if stops := c.countLogged("stopped " + rsc); stops != 1 || c.runningOn(rsc) == "" {
					c.fatalf("%s was stopped %d times, and runs on %q", rsc, stops, c.runningOn(rsc))
				}
				state := document.ChildWith(document.Child(c.dc().root, "status"), "node_state", "id", name)
				if document.Child(state, "transient_attributes") != nil {
					c.fatalf("%s has kept its transient attributes", name)
				}
			})
		}
	}
}

func TestRemoteNodeReconnectsAfterRepeatedDrains(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	r := c.remote("far")
	for i := range 8 {
		announceShutdown(r)
		c.runFor(5 * time.Second)
		if r.far.holder == "" {
			c.fatalf("far is not connected after drain %d", i+1)
		}
	}
}
