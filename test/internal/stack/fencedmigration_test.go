// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that storage fencing waits for a migration that has just been requested. A client's fencing request
// reaches the DC while the DC's migration command is still in transit. That window lasts only as long as the delivery
// of one message, so the test varies the time of the fencing request.
func TestStorageFencingWaitsForMigrationOrderInTransit(t *testing.T) {
	for _, c := range []struct{ name, text string }{
		{"remote source without a fault", `cluster latency=20ms
remote
device kind=fabric
resource name=vm kind=vm prefer=far migrate_to=18s
move resource=vm to=node3
fence node=far after=%dms
move resource=vm to=node1 after=100ms`},
		{"source whose controller crashes", `cluster latency=20ms
device kind=fabric time=200ms
resource name=vm kind=vm prefer=node2 migrate_to=18s
move resource=vm to=node3
fence node=node2 via=node3 after=%dms
kill daemon=crmd node=node2 on=migrate_to after=10ms
move resource=vm to=node1 after=2s`},
	} {
		t.Run(c.name, func(t *testing.T) {
			for delay := 30; delay <= 110; delay += 4 {
				if _, failure := (variant{text: fmt.Sprintf(c.text, delay)}).play(t, 0); failure != nil {
					t.Errorf("request after %d ms: %v", delay, failure)
				}
			}
		})
	}
}

// This test checks a stop that runs on the target of a migration while migrate_to is still running. That stop must not
// count as proof that the resource is inactive there. The source is lost, so the DC stops the resource on the target.
// The source returns before it is fenced, and completes the migration. The next scheduler run places the resource on a
// third node.
func TestResourceIsStoppedOnTargetAfterReturningSourceCompletesMigration(t *testing.T) {
	for _, device := range []string{"fabric", "switch delay=15s"} {
		for _, fault := range []string{"partition", "freeze", "kill daemon=crmd"} {
			outage := "\n" + fault + " for=8s node=node2 after=1s"
			v := variant{text: "cluster\ndevice kind=" + device + `
resource name=vm kind=vm prefer=node2 migrate_to=30s
move resource=vm to=node3` + outage + `
move resource=vm to=node1 after=100ms`}
			t.Run(device+", "+fault, func(t *testing.T) { keepsGuarantees(t, v.without(outage), v, nil) })
		}
	}
}

// lostTarget is a scenario in which the target of a migration leaves the ring and is cut off from its disks. The
// resource then arrives on the target, and is also recovered on the source. The target returns after a minute.
const lostTarget = `cluster
device kind=fabric
resource name=vm kind=vm prefer=node2 migrate_to=18s
move resource=vm to=node3
kill daemon=messagingd for=60s node=node3 on=migrate_to after=2s`

// This test checks that the target of a migration is not unfenced while the migrated resource runs there. The target
// leaves the ring and later returns. By its return, the source node's record of the migration is gone. Only the
// attribute expected_arrivals shows that the resource might be on the target.
func TestReturningTargetIsProbedBeforeItIsUnfenced(t *testing.T) {
	for _, c := range []struct{ name, fault, step string }{
		{"second migration", "messagingd", "move resource=vm to=node1 after=25s"},
		{"restart of the source", "messagingd", "shutdown node=node2 for=10s after=25s"},
		{"new controller on the target", "crmd", "shutdown node=node2 for=10s after=25s"},
	} {
		v := variant{text: strings.Replace(lostTarget, "messagingd", c.fault, 1) + "\n" + c.step}
		control := variant{text: strings.Replace(v.text, "fabric", "switch", 1)}
		t.Run(c.name, func(t *testing.T) { keepsGuarantees(t, control, v, nil) })
	}
}

// This test checks that the cluster does not keep trying to complete a migration to a node that has been fenced from
// storage. The node refuses to run migrate_from until the node is unfenced. However, the DC refuses to unfence the node
// while the resource is active there.
func TestMigrationToCutOffTargetIsAbandoned(t *testing.T) {
	keepsGuarantees(t, variant{text: strings.Replace(lostTarget, "fabric", "switch", 1)}, variant{text: lostTarget}, nil)
}

// This test checks that the target of a migration is not unfenced while the migrated resource runs there. The target
// has a short network outage, and runs a stop for the resource while it is isolated. The resource arrives only after
// that stop, when the network is back.
func TestTargetIsProbedAfterShortOutageDuringMigration(t *testing.T) {
	const text = `cluster
device kind=fabric
resource name=vm kind=vm prefer=node1 migrate_to=8s
move resource=vm to=node3
partition for=6s node=node3 on=migrate_to after=2s`
	keepsGuarantees(t, variant{text: strings.Replace(text, "fabric", "switch", 1)}, variant{text: text}, nil)
}

// This test checks that migrate_from does not run on a node that has yet to be unfenced. A client has asked to fence a
// node, and a migration to that node begins during the fencing. The target resets itself and rejoins before migrate_to
// ends. A refresh erases the resource's history in the meantime.
func TestMigrateFromWaitsForUnfencingOfRebootedTarget(t *testing.T) {
	const fencing = "\nfence node=node3"
	v := variant{text: `cluster
device kind=fabric
resource name=vm kind=vm prefer=node1 migrate_to=50s pull=yes
write` + fencing + `
move resource=vm to=node3 after=100ms
refresh after=6s`}
	keepsGuarantees(t, v.without(fencing), v, nil)
}
