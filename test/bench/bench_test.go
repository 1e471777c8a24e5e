// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bench_test

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/test/bench"
)

// fixedNow is the current time for all scheduler runs.
var fixedNow = time.Unix(1, 0)

// cibText generates the CIB of a benchmark case.
func cibText(b *testing.B, c bench.Case) []byte {
	b.Helper()
	t, err := os.ReadFile(c.Generate(b, "../.."))
	if err != nil {
		b.Fatal(err)
	}
	return t
}

// BenchmarkSchedule measures only the scheduler.
func BenchmarkSchedule(b *testing.B) {
	for _, c := range bench.Cases {
		b.Run(c.Name, func(b *testing.B) {
			root, err := document.Parse(cibText(b, c))
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				r, err := sched.Schedule(sched.Input{CIB: root, Now: fixedNow, Sanitized: true})
				if err != nil || len(r.Graph.Synapses) == 0 {
					b.Fatalf("the scheduler failed or produced no actions: %v", err)
				}
			}
		})
	}
}

// BenchmarkSimulate measures everything that crm_simulate --simulate does except printing: it parses the CIB,
// unpacks the status, schedules, executes the graph and unpacks the status again.
func BenchmarkSimulate(b *testing.B) {
	for _, c := range bench.Cases {
		b.Run(c.Name, func(b *testing.B) {
			t := cibText(b, c)
			b.ReportAllocs()
			for b.Loop() {
				root, err := document.Parse(t)
				if err != nil {
					b.Fatal(err)
				}
				r, err := simulate.Simulate(root, simulate.Options{Now: fixedNow, Clock: fixedNow, Simulate: true, Pending: true, Sanitized: true})
				if err != nil || !r.Complete || len(r.Result.Graph.Synapses) == 0 {
					b.Fatalf("the simulation did not complete: %v", err)
				}
			}
		})
	}
}
