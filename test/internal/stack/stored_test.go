// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/quorate/quorate/internal/testkit/tier"
)

var show = flag.Bool("show", false, "print the trace of each stored scenario that runs")

// A storedScenario is one section of an archive in testdata.
type storedScenario struct {
	subject, name, text string
}

var storedScenarios = sync.OnceValues(func() ([]storedScenario, error) {
	var list []storedScenario
	files, _ := filepath.Glob("testdata/*.txtar")
	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			return nil, err
		}
		for _, f := range archive.Files {
			list = append(list, storedScenario{strings.TrimSuffix(filepath.Base(file), ".txtar"), f.Name, string(f.Data)})
		}
	}
	return list, nil
})

// loadScenario returns the stored scenario called NAME or SUBJECT/NAME. If there is none, it reads a file.
func loadScenario(t *testing.T, name string) Scenario {
	t.Helper()
	list, err := storedScenarios()
	if err != nil {
		t.Fatal(err)
	}
	list = slices.DeleteFunc(slices.Clone(list), func(s storedScenario) bool { return s.name != name && s.subject+"/"+s.name != name })
	if len(list) > 1 {
		t.Fatalf("several scenarios are called %s; write %s/%[1]s", name, list[0].subject)
	}
	if len(list) == 1 {
		return parse(t, list[0].text)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatalf("no stored scenario has this name: %v", err)
	}
	return parse(t, string(text))
}

func parse(t *testing.T, text string) Scenario {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatalf("%v, in:\n%s", err, text)
	}
	return s
}

// forStored runs a subtest called SUBJECT/NAME for each stored scenario.
func forStored(t *testing.T, test func(t *testing.T, s Scenario, trace io.Writer)) {
	t.Helper()
	list, err := storedScenarios()
	if err != nil || len(list) == 0 {
		t.Fatalf("no scenarios in testdata: %v", err)
	}
	for _, s := range list {
		t.Run(s.subject+"/"+s.name, func(t *testing.T) {
			if *show {
				test(t, parse(t, s.text), os.Stdout)
				return
			}
			t.Parallel()
			test(t, parse(t, s.text), nil)
		})
	}
}

// A scenario with tier=full runs only in the full tier. The argument "timings" lists seeds for the random delays, of
// which the quick tier uses the last.
func TestGuaranteesHoldInStoredScenarios(t *testing.T) {
	forStored(t, func(t *testing.T, s Scenario, trace io.Writer) {
		cluster := s.cluster()
		if cluster.has("tier") && !*show {
			tier.RequireFull(t)
		}
		for _, timing := range sample(strings.Split(cluster.text("timings", cluster.text("timing", "0")), ",")) {
			if f := Run(s.withTiming(timing), trace); f != nil {
				t.Errorf("timing %s: %v", timing, f)
			}
		}
	})
}

// withEachTiming returns the given scenario, followed by copies that use other seeds for their random delays. Many
// seeds are needed because only some of them trigger a given race. The seeds that trigger the race also change
// whenever the product sends an additional message.
func withEachTiming(s Scenario) []Scenario {
	const timings = 40
	list := []Scenario{s}
	for timing := range timings {
		list = append(list, s.withTiming(timing))
	}
	return list
}

func (s Scenario) cluster() Line {
	for _, l := range s {
		if l.Verb == "cluster" {
			return l
		}
	}
	return Line{Verb: "cluster"}
}

// withTiming returns a copy of the scenario that uses another seed for its random delays.
func (s Scenario) withTiming(timing any) Scenario {
	rest := slices.DeleteFunc(slices.Clone(s), func(l Line) bool { return l.Verb == "cluster" })
	return slices.Insert(rest, 0, s.cluster().without("timing").withArg("timing", timing))
}
