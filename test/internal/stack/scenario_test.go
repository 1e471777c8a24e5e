// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Each file in testdata is a scenario that once exposed a violation of a guarantee.
func TestGuaranteesHoldInStoredScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios in testdata: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			if f := Run(readScenario(t, file), nil); f != nil {
				t.Error(f)
			}
		})
	}
}

// withEachTiming returns the given scenario, followed by copies that use other seeds for their random delays. Many
// seeds are needed because only some of them trigger a given race. The seeds that trigger the race also change
// whenever the product sends an additional message.
func withEachTiming(s Scenario) []Scenario {
	const timings = 40
	list := []Scenario{s}
	at := slices.IndexFunc(s, func(l Line) bool { return l.Verb == "cluster" })
	for timing := 0; at >= 0 && timing < timings; timing++ {
		other := slices.Clone(s)
		other[at].Args = slices.DeleteFunc(slices.Clone(s[at].Args), func(a Arg) bool { return a.Name == "timing" })
		other[at] = other[at].withArg("timing", timing)
		list = append(list, other)
	}
	return list
}

// Each file in testdata/unfixed reproduces a known limitation from docs/operations/limits.md. This test checks
// that those scenarios still fail, so that the document does not list a limitation that has been fixed.
func TestUnfixedScenariosStillFail(t *testing.T) {
	files, err := filepath.Glob("testdata/unfixed/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios in testdata/unfixed: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			for _, s := range withEachTiming(readScenario(t, file)) {
				if f := Run(s, nil); f != nil {
					t.Log(s[0], f)
					return
				}
			}
			t.Error("the scenario passes with every timing: move it to testdata, and remove its known limit from limits.md")
		})
	}
}

func TestScenarioTextRoundTrip(t *testing.T) {
	for seed := range uint64(500) {
		want := slices.Concat(Generate(seed), GenerateFencing(seed))
		got, err := Parse(want.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("seed %d (-generated +parsed):\n%s", seed, diff)
		}
	}
}

func TestParseReportsInvalidLine(t *testing.T) {
	for _, text := range []string{"cluster\nexplode", "cluster\nkill crmd"} {
		if _, err := Parse(text); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") {
			t.Errorf("Parse(%q) = %v, want an error about line 2", text, err)
		}
	}
}

func TestSimulationIsDeterministic(t *testing.T) {
	for seed := uint64(1); seed <= 15; seed++ {
		generate := Generate
		if seed > 12 {
			generate = GenerateFencing
		}
		var first, second bytes.Buffer
		_ = Run(generate(seed), &first)
		_ = Run(generate(seed), &second)
		a, b := strings.Split(first.String(), "\n"), strings.Split(second.String(), "\n")
		for i := range min(len(a), len(b)) {
			if a[i] != b[i] {
				t.Fatalf("seed %d: line %d of the traces differs:\n%s\n%s", seed, i+1, a[i], b[i])
			}
		}
	}
}

func TestShrinkRemovesIrrelevantSteps(t *testing.T) {
	s, err := Parse("cluster nodes=4\nresource name=web\nwrite times=2\nfreeze node=dc for=3s after=1s\nrefresh")
	if err != nil {
		t.Fatal(err)
	}
	got := shrink(s, func(s Scenario) bool { return strings.Contains(s.String(), "for=3s") })
	if want := "cluster\nfreeze node=dc for=3s\n"; got.String() != want {
		t.Errorf("got\n%vwant\n%s", got, want)
	}
}
