// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// This test checks that storage fencing waits for a migration whose order is still in transit when a client's
// request reaches the DC. The test varies the time of the request, because the window is as short as the delivery
// of one message.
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

// This test checks that a stop on the target of a migration does not count as proof while migrate_to is still
// running. The source is lost, so the DC stops the resource on the target. The source returns before it is fenced,
// and completes the migration. The next plan places the resource on a third node.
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

// This test checks that the returning target is not unfenced under the resource that has arrived there. The source's
// record of the migration is gone by then, so only the attribute expected_arrivals shows the risk.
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

// This test checks that the cluster does not keep trying to complete a migration to a node that is cut off. The node
// refuses migrate_from until it is unfenced, and the DC refuses to unfence the node while the resource is active there.
func TestMigrationToCutOffTargetIsAbandoned(t *testing.T) {
	keepsGuarantees(t, variant{text: strings.Replace(lostTarget, "fabric", "switch", 1)}, variant{text: lostTarget}, nil)
}

// This test checks that a short network outage of a migration's target does not get the target unfenced under the
// resource. The isolated target stops the resource, which arrives only afterward, when the network is back.
func TestTargetIsProbedAfterShortOutageDuringMigration(t *testing.T) {
	const text = `cluster
device kind=fabric
resource name=vm kind=vm prefer=node1 migrate_to=8s
move resource=vm to=node3
partition for=6s node=node3 on=migrate_to after=2s`
	keepsGuarantees(t, variant{text: strings.Replace(text, "fabric", "switch", 1)}, variant{text: text}, nil)
}

// This test checks that migrate_from does not run on a node that has yet to be unfenced. The migration begins while
// a client's fencing of its target is running. The target resets itself and rejoins before migrate_to ends. A refresh
// erases the resource's history in the meantime.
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
