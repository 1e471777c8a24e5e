// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
)

// This test checks that the cluster remembers a VM's possible migration to a node, even after that node has been fenced
// from storage. The VM migrates from node1 to node3. The controller on node3 dies before it has recorded the VM as
// active, but the VM still arrives. The cluster cuts node3 off from the shared disks and recovers the VM on another
// node. An administrator then restarts the cluster stack on node3.
//
// The cluster must not unfence node3 while the old copy of the VM still runs there. This must hold even if a
// second fault makes the DC stop tracking the migrate_to action before node3 is fenced.
func TestMigrationTargetIsNotUnfencedWhileOldVMRuns(t *testing.T) {
	for name, second := range map[string]struct{ before, after string }{
		"control":                      {},
		"the first fencing fails":      {before: "break-device how=fails for=8s\n"},
		"the source loses power":       {after: "power-off node=node1 after=2200ms\n"},
		"the source's controller dies": {after: "kill node=node1 daemon=crmd for=20s after=2200ms\n"},
	} {
		t.Run(name, func(t *testing.T) {
			// Try several timing seeds. The timing decides whether the target's controller learns of the migration
			// before that controller dies.
			for timing := range 10 {
				s, err := Parse(fmt.Sprintf(`cluster nodes=5 timing=%d
device kind=fabric
resource name=vm kind=vm prefer=node1 migrate_to=2s
write
%smove resource=vm to=node3 via=node1 after=1s
kill node=node3 daemon=crmd for=120s on=migrate_to
%sshutdown node=node3 for=60s after=100s`, timing, second.before, second.after))
				if err != nil {
					t.Fatal(err)
				}
				if failure := Run(s, nil); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}
