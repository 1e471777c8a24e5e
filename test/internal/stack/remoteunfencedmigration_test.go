// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// A remote node that runs nothing is cut off from its disks during a network outage. It needs no reboot, so it returns
// with its history and is not probed. A resource that moves there must still wait for the unfencing.
func TestMoveToACutOffRemoteNodeWaitsForTheUnfencing(t *testing.T) {
	const scenario = `
		cluster nodes=3 fence-time=5s
		device kind=fabric
		remote reconnect=60s
		resource name=web prefer=far kind=%s
		ban resource=web node=far for=60s
		%s`
	const outage = "partition node=far for=70s after=10s"
	for _, c := range []struct{ name, kind, fault string }{
		{"control without live migration", "primitive", outage},
		{"control without an outage", "vm", ""},
		{"live migration", "vm", outage},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := runWithRemoteCommands(t, fmt.Sprintf(scenario, c.kind, c.fault))
			if far := w.machine("far"); !t.Failed() && (!far.hasDisks() || !far.services["web"].active()) {
				t.Error("the resource has not returned to the remote node")
			}
		})
	}
}
