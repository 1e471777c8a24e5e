// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// This test checks that a remote node is not unfenced while a service is still running on it. The service has come to
// the node through an unfinished live migration. The node is cut off from its disks after the service has arrived, but
// before migrate_from runs. The executor on the remote node therefore does not know about the service.
func TestRemoteNodeIsNotUnfencedWhileItRunsAPartlyMigratedService(t *testing.T) {
	const scenario = `
		cluster nodes=3 fence-time=3s
		device kind=%s
		remote reconnect=60s
		resource name=web prefer=node1 kind=vm migrate_to=3s
		move resource=web to=far
		%s
		write after=200s`
	const (
		fencing = "fence node=far on=migrate_to after=1s"
		outage  = "partition node=far for=60s on=migrate_to after=1s"
	)
	for _, c := range []struct{ name, device, steps string }{
		{"control with a power switch", "switch", fencing},
		{"control with a fencing after the migration", "fabric", "fence node=far after=10s"},
		{"control with only an outage", "fabric", outage},
		{"fencing during the migration", "fabric", fencing},
		{"outage and refresh", "fabric", outage + "\nrefresh resource=web after=40s"},
		{"outage and standby of the source", "fabric", outage + "\nstandby node=node1 after=40s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithRemoteCommands(t, fmt.Sprintf(scenario, c.device, c.steps))
		})
	}
}
