// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a live migration to a remote node completes if that node's connection moves meanwhile. The
// connection is on node1, which is neither the source nor the target of the migration. It moves without a failure, long
// before migrate_to ends. The VM and its dependent must keep running. In the control cases, the connection stays or
// moves at another time, or the remote node is the source.
func TestMigrationToRemoteNodeSurvivesMoveOfConnection(t *testing.T) {
	const (
		cluster = `cluster nodes=4 faults=none
remote
resource name=vm kind=vm migrate_to=30s prefer=node4
resource name=app after=vm prefer=node2
write
`
		move    = "move resource=vm to=far\n"
		standby = "standby node=host:far for=2m"
		during  = " on=migrate_to after=2s"
	)
	for _, c := range []struct{ name, steps string }{
		{"control: unrelated change", move + "write" + during},
		{"control: standby before the migration", standby + "\n" + move},
		{"control: migration from the remote node", move + "write\nmove resource=vm to=node4\n" + standby + during},
		{"standby of the holder", move + standby + during},
		{"shutdown of the holder", move + "shutdown node=host:far for=2m" + during},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range []int{0, 7} {
				trace, failure := variant{text: cluster + c.steps}.play(t, timing)
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
				if complaint := reportNeedlessRestart(trace); complaint != "" {
					t.Errorf("timing %d: %s", timing, complaint)
				}
			}
		})
	}
}
