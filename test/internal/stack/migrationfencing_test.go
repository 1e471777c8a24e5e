// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// In the next two tests, the source of a live migration is lost, and returns before it is fenced. The resource
// arrives on the target afterward, so an early stop or probe on the target proves nothing.

// This test checks a migration in which the cluster runs a stop on the target node before migrate_to has ended. That
// stop must not count as proof that the resource is inactive there, even if migrate_to later reports a failure. A
// failed migrate_to can still have delivered the resource.
func TestEarlyStopOnTargetDoesNotCountAfterMigrationFails(t *testing.T) {
	const outage = "\nkill daemon=crmd for=8s node=node2 on=migrate_to after=1s"
	for _, c := range sample([]struct{ name, before, after string }{
		{"error", "\nfail-action resource=vm action=migrate_to how=error", ""},
		{"timeout", "\nfail-action resource=vm action=migrate_to how=timeout", ""},
		{"executor crash", "", "\nkill daemon=lrmd node=node2 after=12s"},
	}) {
		v := variant{text: `cluster
device kind=switch delay=15s
resource name=vm kind=vm prefer=node2 migrate_to=20s` + c.before + `
move resource=vm to=node3` + outage + `
move resource=vm to=node1 after=100ms` + c.after}
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(10) { // The timing decides whether the failing agent delivers the resource.
				if _, failure := v.without(outage).play(t, timing); failure != nil {
					t.Errorf("control, timing %d: %v", timing, failure)
				}
				if _, failure := v.play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}

// This test checks that the cluster settles after the source node of a migration was paused. The source node is the DC,
// and also holds the connection to the target, which is a remote node. When the source node resumes, it requests a stop
// on the target through its outdated connection. The stop never runs, but is recorded as pending. That record must not
// block the next migration.
func TestRecoveryEndsAfterPausedSourceResumesWithOutdatedConnection(t *testing.T) {
	const outage = "\nfreeze for=12s node=node1 on=migrate_to after=1s"
	v := variant{text: `cluster
remote
device kind=switch delay=30s
resource name=vm kind=vm prefer=node1 migrate_to=8s
move resource=vm to=node1
move resource=vm to=far` + outage + `
move resource=vm to=node2 after=100ms`}
	keepsGuarantees(t, v.without(outage), v, nil)
	for _, timing := range sampleTimings(13) { // The timing decides which node receives the order to stop the resource.
		if _, failure := v.play(t, timing); failure != nil {
			t.Errorf("timing %d: %v", timing, failure)
		}
	}
}

// In the next two tests, the source of a live migration is lost, and the fence device keeps failing.

// This test checks that a resource stops when its ticket is revoked, even after an interrupted migration. The source
// loses its controller, but migrate_to completes, so the only copy runs on the healthy target. Another site may start
// the resource after the revocation.
func TestRevokedTicketStopsResourceOnMigrationTarget(t *testing.T) {
	for _, outage := range sample([]string{"kill daemon=crmd", "kill daemon=messagingd"}) {
		t.Run(outage, func(t *testing.T) {
			s, err := Parse(`cluster
resource name=vm kind=vm prefer=node2 migrate_to=2s ticket=stop
ticket
move resource=vm to=node2
break-device device=switch how=fails for=600s
move resource=vm to=node3
` + outage + ` node=node2 for=600s on=migrate_to after=1s
ticket revoke=1 via=node1 after=20s
write via=node1 after=400s`)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(s, nil)
			w.begin()
			hasArrived := false
			for w.failure == nil && !w.finished && w.now < 6*time.Minute {
				w.advance()
				hasArrived = hasArrived || w.machine("node3").services["vm"] != nil
			}
			if w.failure != nil || !hasArrived {
				t.Fatalf("arrived on the target: %t, checker: %v", hasArrived, w.failure)
			}
			if w.machine("node3").services["vm"] != nil {
				t.Errorf("vm still runs on node3 five minutes after its ticket was revoked (runs on the source: %t)",
					w.machine("node2").services["vm"] != nil)
			}
		})
	}
}

// This test checks that a resource with requires=quorum is recovered without waiting for the fencing of the source. The
// simulation's checkers do not support requires=quorum, so the test reads the trace instead.
func TestMigratingResourceThatNeedsNoFencingIsRecovered(t *testing.T) {
	const migration = "\nmove resource=vm to=node3"
	v := variant{meta: [][3]string{{"vm-meta", "requires", "quorum"}}, text: `cluster
resource name=vm kind=vm prefer=node2 migrate_to=8s
move resource=vm to=node2
break-device device=switch how=fails for=300s` + migration + `
power-off node=node2 for=400s after=1s
write via=node1 after=200s`}
	for name, v := range sampleMap(map[string]variant{"control": v.without(migration), "scenario": v}) {
		t.Run(name, func(t *testing.T) {
			trace, _ := v.play(t, 1)
			_, outage, _ := strings.Cut(trace, "STEP power-off")
			if outage, _, _ = strings.Cut(outage, "STEP write"); !strings.Contains(outage, "agent: start of vm begins") {
				t.Error("vm was not started within 200 s")
			}
		})
	}
}

// This test checks that storage fencing waits for a migration that has just been requested. A client's fencing request
// reaches the DC while the DC's migration command is still in transit. That window lasts only as long as the delivery
// of one message, so the test varies the time of the fencing request.
func TestStorageFencingWaitsForMigrationOrderInTransit(t *testing.T) {
	for _, c := range sample([]struct{ name, text string }{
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
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, delay := range sampleRange(30, 110, 4) {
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
	for _, device := range sample([]string{"fabric", "switch delay=15s"}) {
		for _, fault := range sample([]string{"partition", "freeze", "kill daemon=crmd"}) {
			outage := "\n" + fault + " for=8s node=node2 after=1s"
			v := variant{text: "cluster\ndevice kind=" + device + `
resource name=vm kind=vm prefer=node2 migrate_to=30s
move resource=vm to=node3` + outage + `
move resource=vm to=node1 after=100ms`}
			t.Run(device+", "+fault, func(t *testing.T) { keepsGuarantees(t, v.without(outage), v, nil) })
		}
	}
}

// This test checks that the cluster remembers a VM's possible migration to a node, even after that node has been fenced
// from storage. The VM migrates from node1 to node3. The controller on node3 dies before it has recorded the VM as
// active, but the VM still arrives. The cluster cuts node3 off from the shared disks and recovers the VM on another
// node. An administrator then restarts the cluster stack on node3.
//
// The cluster must not unfence node3 while the old copy of the VM still runs there. This must hold even if a
// second fault makes the DC stop tracking the migrate_to action before node3 is fenced.
func TestMigrationTargetIsNotUnfencedWhileOldVMRuns(t *testing.T) {
	for name, second := range sampleMap(map[string]struct{ before, after string }{
		"control":                      {},
		"the first fencing fails":      {before: "break-device how=fails for=8s\n"},
		"the source loses power":       {after: "power-off node=node1 after=2200ms\n"},
		"the source's controller dies": {after: "kill node=node1 daemon=crmd for=20s after=2200ms\n"},
	}) {
		t.Run(name, func(t *testing.T) {
			// Try several timing seeds. The timing decides whether the target's controller learns of the migration
			// before that controller dies.
			for _, timing := range sampleTimings(10) {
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
