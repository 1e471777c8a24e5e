// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that the end of an earlier transition does not count as the first probe of a new resource. The service
// "db" already runs on node3 when the administrator adds it, a few milliseconds after another change. The DC announces that
// it is idle before it has seen db, but node3 receives that announcement after it has seen db. Node3 is then cut off
// during its probe, and must be reset before db starts elsewhere.
func TestEarlierIdleAnnouncementDoesNotEndFirstProbe(t *testing.T) {
	const scenario = `cluster nodes=3 fencing=%s
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes
write after=%dms
partition node=node3 for=2m after=3s`
	for _, c := range []struct {
		name, fencing string
		earliest      int // the earliest time of the other change, in milliseconds after the deletion
	}{
		{"control with a power switch", "device", 59988},
		{"control with a second between the changes", "watchdog", 59000},
		{"changes in quick succession", "watchdog", 59988},
	} {
		t.Run(c.name, func(t *testing.T) {
			for offset := range 12 {
				playWithOutsideStart(t, "node3", "STEP write", fmt.Sprintf(scenario, c.fencing, c.earliest+offset))
			}
		})
	}
}

// This test is like TestEarlierIdleAnnouncementDoesNotEndFirstProbe, but the DC learns of the new resource late because
// its cibd pauses briefly.
func TestIdleAnnouncementOfLaggingDCDoesNotEndFirstProbe(t *testing.T) {
	for name, fault := range map[string]string{"control": "write", "cibd pauses": "hang node=dc daemon=cibd for=1500ms"} {
		t.Run(name, func(t *testing.T) {
			playWithOutsideStart(t, "node3", "STEP write", `cluster nodes=3 fencing=watchdog compute-time=1s
resource name=db prefer=node1 monitor=18s stop=3s
delete resource=db for=60s healed=yes via=node3
write after=59500ms
`+fault+` after=300ms
partition node=node3 for=2m after=5s`)
		})
	}
}

// This test checks that a first probe is protected even if it was turned off at first. The service "db" runs on node3
// outside the cluster, and is configured as stopped with resource-discovery=never on that node. The administrator turns
// the probe on and enables db. Node3 is cut off during its first probe of db, and must be reset before db starts elsewhere.
func TestWatchdogResetsMemberWhoseFirstProbeWasTurnedOnLater(t *testing.T) {
	for _, c := range []struct{ name, fencing, after string }{
		{"control with a power switch", "device", "3s"},
		{"control with a partition after the probe", "watchdog", "30s"},
		{"partition during the probe", "watchdog", "3s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 fencing=` + c.fencing + `
resource name=db prefer=node1 monitor=18s stop=3s
disable resource=db for=61s healed=yes
write after=60s
partition node=node3 for=2m after=` + c.after)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(s, nil)
			document.Add(document.Section(w.nodes[0].disk.stored, "constraints"), "rsc_location", "id", "db-on-node3",
				"rsc", "db", "node", "node3", "score", "0", "resource-discovery", "never")
			w.begin()
			started := false
			for ; w.failure == nil && !w.finished && w.now < 5*time.Minute; w.advance() {
				if !started && w.ledger.last == 2 { // The second write is the step "write".
					started = true
					w.machine("node3").services["db"] = &service{
						name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now,
					}
					w.configure(Line{}, "", `<constraints><rsc_location id="db-on-node3" resource-discovery="always"/></constraints>`)
				}
			}
			if !started || w.failure != nil {
				t.Errorf("the service was started: %t; failure: %v", started, w.failure)
			}
		})
	}
}
