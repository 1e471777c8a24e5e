// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// In each scenario of this file, the source of a live migration is lost, and the fence device keeps failing.

// This test checks that a resource stops when its ticket is revoked, even after an interrupted migration. The source
// loses its controller, but migrate_to completes, so the only copy runs on the healthy target. Another site may start
// the resource after the revocation.
func TestRevokedTicketStopsResourceOnMigrationTarget(t *testing.T) {
	for _, outage := range []string{"kill daemon=crmd", "kill daemon=messagingd"} {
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
	for name, v := range map[string]variant{"control": v.without(migration), "scenario": v} {
		t.Run(name, func(t *testing.T) {
			trace, _ := v.play(t, 1)
			_, outage, _ := strings.Cut(trace, "STEP power-off")
			if outage, _, _ = strings.Cut(outage, "STEP write"); !strings.Contains(outage, "agent: start of vm begins") {
				t.Error("vm was not started within 200 s")
			}
		})
	}
}
