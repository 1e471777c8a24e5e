// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that node maintenance on the target of a guest's live migration stops no service. The service web
// runs in the guest, and app depends on web and runs on a node that takes no part in the migration. Nothing fails, so
// app must keep running. In the control cases, the maintenance affects the source or the whole cluster, or begins after
// the migration has finished.
func TestDependentKeepsRunningIfTargetOfGuestMigrationEntersMaintenance(t *testing.T) {
	const migration = `cluster nodes=3 faults=none
resource name=box guest=inner kind=vm prefer=node1 migrate_to=30s migrate_from=1s
resource name=web prefer=inner
resource name=app prefer=node2 after=web
write
move resource=box to=node3
`
	for _, c := range []struct{ name, step string }{
		{"control: source", "unmanage node=node1 for=2m on=migrate_to after=2s"},
		{"control: whole cluster", "maintenance for=2m on=migrate_to after=2s"},
		{"control: target after the migration", "unmanage node=node3 for=2m on=migrate_from after=5s"},
		{"target during migrate_to", "unmanage node=node3 for=2m on=migrate_to after=2s"},
		{"target during migrate_from", "unmanage node=node3 for=2m on=migrate_from after=500ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range []int{0, 7} {
				trace, failure := variant{text: migration + c.step}.play(t, timing)
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
				_, later, ok := strings.Cut(trace, "agent: migrate_to of box begins")
				if !ok {
					t.Fatalf("timing %d: the guest did not migrate", timing)
				}
				if strings.Contains(later, "agent: stop of app begins") {
					t.Errorf("timing %d: app was stopped although nothing had failed", timing)
				}
			}
		})
	}
}

// This test checks that node maintenance on either end of a VM's live migration does not stop the VM's dependent. The
// VM is not a guest node. In the control cases, the maintenance begins after the migration has finished.
func TestDependentKeepsRunningIfNodeEntersMaintenanceDuringVMMigration(t *testing.T) {
	for _, c := range [][2]string{{"source", "node1"}, {"target", "node3"}} {
		v := variant{text: `cluster nodes=3 faults=none
resource name=vm kind=vm prefer=node1 migrate_to=30s
resource name=app prefer=node2 after=vm
write
move resource=vm to=node3
unmanage for=2m on=migrate_to after=2s node=` + c[1]}
		t.Run(c[0], func(t *testing.T) {
			keepsGuarantees(t, v.replacing("after=2s", "after=40s"), v, func(trace string) string {
				if strings.Contains(trace, "agent: stop of app begins") {
					return "app was stopped although nothing had failed"
				}
				return ""
			})
		})
	}
}
