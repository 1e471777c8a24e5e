// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that watchdog fencing does not spare a node on which a monitor with role=Stopped has found a service.
// The service "db" runs on node1, and a second copy is started on node3 outside the cluster. The monitor reports that
// copy, and the cluster begins to restart db, which first takes the slow stop of the dependent resource "app". Node3 is
// cut off meanwhile. It cannot stop db, because app is on an absent node, so it must be reset before db starts again.
func TestWatchdogResetsNodeWhoseStoppedRoleMonitorFoundService(t *testing.T) {
	for _, c := range []struct{ name, fencing, step string }{
		{"control with a power switch", "device", "write"},
		{"control in which a probe finds the service", "watchdog", "refresh resource=db node=node3"},
		{"the monitor finds the service", "watchdog", "write"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3 fencing=` + c.fencing + `
resource name=db prefer=node1 stop=3s
resource name=app prefer=node1 after=db stop=30s
` + c.step + ` healed=yes
partition node=node3 for=4m after=15s`)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			db := document.ByID(w.nodes[0].disk.stored, "primitive", "db")
			document.Add(document.Child(db, "operations"), "op", "id", "db-stopped", "name", "monitor", "role", "Stopped", "interval", "7s")
			w.begin()
			for w.failure == nil && !w.finished && !bytes.Contains(trace.Bytes(), []byte("STEP")) {
				w.advance()
			}
			node3 := w.machine("node3")
			node3.services["db"] = &service{
				name: "db", spec: w.cfg.resource("db"), size: "0", started: true, forgotten: true, startedAt: w.now,
			}
			for w.failure == nil && !w.finished && w.now < 3*time.Minute {
				w.advance()
			}
			if w.failure != nil {
				t.Error(w.failure)
			}
			if node3.services["db"] != nil {
				t.Errorf("db still runs on node3 at %v", w.now)
			}
		})
	}
}
