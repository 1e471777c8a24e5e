// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// This test checks that a resource does not move to a remote node before that node has been unfenced. During a
// network outage, storage fencing cuts the remote node off from its disks. The remote node runs no resources, so
// it needs no reboot. When the remote node reconnects, it therefore still has its operation history, and the
// cluster runs no probes there. A resource that then moves to the remote node must nevertheless wait for the
// unfencing.
func TestMoveToRemoteNodeWaitsForUnfencing(t *testing.T) {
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
