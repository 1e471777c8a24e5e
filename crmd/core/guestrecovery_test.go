// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that the recovery of r1 does not wait for a failed guest that is slow to boot. The resource r1
// runs in the guest, and is colocated with an unmanaged clone. The clone has healthy instances on the other nodes,
// so r1 can start on one of those nodes at once.
func TestColocationWithUnmanagedCloneDoesNotDelayRecovery(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, fencedConfig()).withRemotes("").bootAndSettle()
	c.runFor(time.Minute)
	c.modify("resources", `<clone id="base"><primitive id="`+cloned+`" class="ocf" provider="pacemaker" type="Dummy"/></clone>`)
	c.modify("constraints", `<rsc_colocation id="beside" rsc="r1" with-rsc="base" score="INFINITY"/>`)
	c.runFor(time.Minute)
	c.modify("resources", `<clone id="base"><meta_attributes id="base-meta">
<nvpair id="base-managed" name="is-managed" value="false"/></meta_attributes></clone>`)
	c.runFor(9 * time.Second) // The guest fails shortly before its next monitor.
	c.slow["vm start"] = 15 * time.Second
	c.crashResource("vm")
	c.crashRemote(c.remote("inner"))
	var down time.Duration
	for range 60 {
		if c.runFor(time.Second); c.runningOn("r1") == "" {
			down += time.Second
		}
	}
	if down > 5*time.Second {
		c.fatalf("r1 was down for %v", down)
	}
}
