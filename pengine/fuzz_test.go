// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// maxFuzzed limits the size of an input so that each run is fast.
const maxFuzzed = 1 << 16

// FuzzSchedule checks that the scheduler never panics and always produces a graph that can be
// parsed.
func FuzzSchedule(f *testing.F) {
	seeds, err := filepath.Glob("testdata/fuzz-seeds/*.xml")
	if err != nil {
		f.Fatal(err)
	}
	scenarios, err := filepath.Glob("testdata/scenarios/*/cib.xml")
	if err != nil {
		f.Fatal(err)
	}
	seeds = append(seeds, scenarios...)
	for _, name := range seeds {
		text, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if len(text) > maxFuzzed {
			return
		}
		root, err := document.Parse(text)
		if err != nil {
			return
		}
		r, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, Scores: true, Utilization: true})
		if err != nil {
			return
		}
		if _, err := graph.Parse(graph.Marshal(r.Graph)); err != nil {
			t.Fatalf("cannot parse the graph: %v", err)
		}
		if _, err := simulate.Simulate(root, simulate.Options{Now: testTime, Simulate: true}); err != nil {
			t.Fatalf("scheduling succeeded, but the simulation failed: %v", err)
		}
	})
}

// FuzzWorlds lets the fuzzer drive the generators of random clusters, events and CIB damage.
func FuzzWorlds(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		root := drawCluster(t)
		for range rapid.IntRange(0, 3).Draw(t, "troubles") {
			randomEvent(t, root)
		}
		for range rapid.IntRange(0, 6).Draw(t, "damages") {
			damage(t, root)
		}
		r, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, Scores: true, Utilization: true, Trace: true})
		if err != nil {
			return
		}
		if _, err := graph.Parse(graph.Marshal(r.Graph)); err != nil {
			t.Fatalf("cannot parse the graph: %v", err)
		}
	}))
}
