// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a migration with a known outcome does not cause the fencing of a node that has shut down
// cleanly. Node1 is both the DC and the target of the migration. It fences the source, probes the resource, and shuts
// down. When the source has rebooted and rejoined, the new DC must not fence node1.
func TestFormerDCIsNotFencedWhenFencedMigrationSourceReturns(t *testing.T) {
	const shutdown = "\nshutdown node=node1 for=5m after=1s"
	for _, c := range []struct{ name, nodes, fault string }{
		{"three nodes, controller stays away", "3", "kill daemon=crmd for=60s"},
		{"four nodes, controller stays away", "4", "kill daemon=crmd for=60s"},
		{"three nodes, executor stays away", "3", "kill daemon=lrmd for=60s"},
	} {
		v := variant{text: "cluster fence-time=3s nodes=" + c.nodes + `
resource name=vm kind=vm prefer=node2 migrate_to=8s
move resource=vm to=node1
` + c.fault + " node=node2 on=migrate_to after=1s" + shutdown}
		t.Run(c.name, func(t *testing.T) {
			keepsGuarantees(t, v.without(shutdown), v, func(trace string) string {
				if strings.Contains(trace, "the fence agent starts: reboot node1") {
					return "the target is fenced after its clean shutdown"
				}
				return ""
			})
		})
	}
}

// This test checks that the target of a migration is not fenced after its clean shutdown. Two of three nodes shut down.
// The source of the migration loses a daemon during its own shutdown. The target is the DC, and moves the resource on
// to the remaining node before leaving the cluster.
func TestFormerDCIsNotFencedAfterSourceLosesDaemonDuringShutdown(t *testing.T) {
	const fault = "\nkill daemon=lrmd node=it after=100ms"
	v := variant{text: `cluster
device time=10s
resource name=vm kind=vm migrate_to=8s copies=2
shutdown node=node3
shutdown node=dc on=migrate_to` + fault}
	keepsGuarantees(t, v.without(fault), v, nil)
}
