// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A resource becomes unmanaged during its migration, and arrives on the target. The target then goes down, so the
// resource runs nowhere. Its dependent must not start until the resource has been recovered.
func TestDependentWaitsForUnmanagedResourceAfterLossOfMigrationTarget(t *testing.T) {
	for _, verb := range []string{"power-off", "shutdown"} {
		t.Run(verb, func(t *testing.T) {
			loss := verb + " node=node2 after=40s\n"
			v := variant{text: `cluster
resource name=vm kind=vm prefer=node3 migrate_to=25s
resource name=app after=vm beside=1
move resource=vm to=node2
unmanage resource=vm on=migrate_to for=2m
` + loss}
			keepsGuarantees(t, v.without(loss), v, func(trace string) string {
				_, after, _ := strings.Cut(trace, "STEP "+verb)
				untilRecovery, _, _ := strings.Cut(after, "start of vm begins")
				if strings.Contains(untilRecovery, "start of app begins") {
					return "app started on a node that vm had left:\n" + stepsAndActions(trace)
				}
				return ""
			})
		})
	}
}

// Several tests describe a migrating guest node with "kind=vm guest=inner". Such a scenario must create the guest.
func TestMigratableResourceCanHoldGuestNode(t *testing.T) {
	v := variant{text: "cluster\nresource name=box kind=vm guest=inner\nresource name=app prefer=inner\n"}
	if trace, _ := v.play(t, 0); !strings.Contains(trace, "inner agent: start of app begins") {
		t.Errorf("app did not start in the guest:\n%s", stepsAndActions(trace))
	}
}
