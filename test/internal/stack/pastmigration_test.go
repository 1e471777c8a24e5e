// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the target of an old migration is not fenced when the source node of that migration is lost. A
// VM migrates successfully from node2 to node3, and later moves on to node4. Node3 then shuts down, and node2 loses
// power. The cluster must fence node2 but not node3. During the first migration, node2 rewrites its operation history.
// Each test case triggers that rewrite with a different event.
func TestFormerMigrationTargetIsNotFencedWhenSourceFails(t *testing.T) {
	for name, step := range map[string]string{
		"no event":            "write",
		"a node joins":        "add-node",
		"controller restarts": "kill node=node2 daemon=crmd",
		"CIB daemon restarts": "kill node=dc daemon=cibd",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: `cluster nodes=5
				resource name=vm kind=vm prefer=node2 migrate_from=15s
				move resource=vm to=node3
				` + step + ` on=migrate_from after=1s
				move resource=vm to=node4
				shutdown node=node3 for=10m
				power-off node=node2 for=1m`}
			trace, failure := v.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			for node, want := range map[string]bool{"node2": true, "node3": false} {
				if got := strings.Contains(trace, "the fence agent starts: reboot "+node); got != want {
					t.Errorf("%s is fenced: %t, want %t", node, got, want)
				}
			}
		})
	}
}

// This test checks that the DC does not probe the target of a failed migration again after the resource has been
// recovered. A live migration from node2 to node3 fails, and the resource is recovered on node2. When node2 later
// loses power, the DC must not probe node3, because the recovery has already shown that the resource is not on
// node3.
func TestTargetOfFailedMigrationIsNotReprobedAfterRecovery(t *testing.T) {
	v := variant{text: `cluster nodes=5
		resource name=vm kind=vm prefer=node2
		fail-action resource=vm action=migrate_to how=error
		move resource=vm to=node3
		move resource=vm to=node2 on=migrate_to after=10ms
		power-off node=node2 for=1m`}
	trace, failure := v.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	if strings.Contains(trace, "probing the target of a live migration") {
		t.Error("the DC has the target probed again")
	}
}
