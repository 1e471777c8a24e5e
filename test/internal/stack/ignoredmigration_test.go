// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// playWithPolicy runs a scenario after setting an on-fail policy on the operation with the given ID. The policy
// cannot be written in the scenario's text, for two reasons. A policy in the text would apply to the monitors too.
// In addition, on-fail=ignore in the text would disable the recovery check (G4).
func playWithPolicy(t *testing.T, text, opID, policy string) (w *world, trace string) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w = newWorld(s, &out)
	document.Set(document.ByID(w.nodes[0].disk.stored, "op", opID), "on-fail", policy)
	w.begin()
	for events := 0; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
	}
	return w, out.String()
}

// This test checks that a VM is still monitored after a failure of migrate_to has been ignored. The migrate_to
// operation has on-fail=ignore and fails once. The VM crashes two minutes later. The VM's monitor has the default
// on-fail policy, so the cluster must restart the VM.
func TestVMIsMonitoredAfterIgnoredMigrationFailure(t *testing.T) {
	const (
		start = "cluster nodes=3 timing=%d\nresource name=vm kind=vm prefer=node1 migrate_to=3s\n"
		fault = "fail-action resource=vm action=migrate_to how=error\n"
		steps = "move resource=vm to=node2\ncrash-service resource=vm after=120s"
	)
	for _, c := range []struct{ name, text, policy string }{
		{"control with the default policy", start + fault + steps, "restart"},
		{"control with a successful migration", start + steps, "ignore"},
		{"scenario", start + fault + steps, "ignore"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 4 {
				w, trace := playWithPolicy(t, fmt.Sprintf(c.text, timing), "vm-migrate_to", c.policy)
				if w.failure != nil {
					t.Errorf("timing %d: %v; the DC refused %d certificates", timing, w.failure, strings.Count(trace, "certificate refused"))
				}
			}
		})
	}
}
