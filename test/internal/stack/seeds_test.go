// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

var (
	seedCount = flag.Int("seeds", 0, "how many seeds to run; 0 runs the quick share")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	toShrink  = flag.Int("shrink", 1, "how many failures of each signature to shrink")
	only      = flag.String("only", "", "run only the seeds whose scenario contains all of these comma-separated `words`")
	replay    = flag.String("replay", "", "a `seed or file` whose scenario TestReplay runs with a trace")
)

// The numbers of seeds in the quick share.
const (
	quickSeeds = 800
	shortSeeds = 100
)

type failedSeed struct {
	seed    uint64
	failure *Failure
}

func TestRandomScenariosKeepTheGuarantees(t *testing.T) {
	count := *seedCount
	switch {
	case count > 0:
	case testing.Short():
		count = shortSeeds
	default:
		count = quickSeeds
	}
	began := cpuTime(t)
	ran, failed := runSeeds(*firstSeed, count)
	perSeed := (cpuTime(t) - began) / time.Duration(max(ran, 1))
	groups := map[string][]failedSeed{}
	for _, f := range failed {
		groups[f.failure.Signature()] = append(groups[f.failure.Signature()], f)
	}
	t.Logf("%d seeds from %d, %d failed, %v of CPU time per seed", ran, *firstSeed, len(failed), perSeed.Round(100*time.Microsecond))
	for _, signature := range slices.Sorted(maps.Keys(groups)) {
		t.Errorf("%s\n%s", signature, describe(groups[signature]))
	}
}

// runSeeds runs seeds on all processors, and returns how many it ran and which of them failed.
func runSeeds(first uint64, count int) (int, []failedSeed) {
	var next, ran atomic.Int64
	var workers sync.WaitGroup
	failures := make([]*Failure, count)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(count); i = next.Add(1) - 1 {
				if s := Generate(first + uint64(i)); wanted(s) {
					ran.Add(1)
					failures[i] = Run(s, nil)
					if failures[i] != nil && testing.Verbose() {
						fmt.Printf("seed %d: %v\n", first+uint64(i), failures[i])
					}
				}
			}
		})
	}
	workers.Wait()
	var failed []failedSeed
	for i, f := range failures {
		if f != nil {
			failed = append(failed, failedSeed{first + uint64(i), f})
		}
	}
	return int(ran.Load()), failed
}

func wanted(s Scenario) bool {
	text := s.String()
	for word := range strings.SplitSeq(*only, ",") {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// describe lists the seeds of one signature, and shrinks the first ones.
func describe(group []failedSeed) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d seeds:", len(group))
	for _, f := range group {
		fmt.Fprintf(&b, " %d", f.seed)
	}
	for _, f := range group[:min(len(group), *toShrink)] {
		s := Shrink(Generate(f.seed), f.failure.Signature())
		fmt.Fprintf(&b, "\n# seed %d, shrunk: %v\n%v", f.seed, Run(s, nil), s)
	}
	return b.String()
}

func cpuTime(t *testing.T) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestReplay(t *testing.T) {
	if *replay == "" {
		t.Skip("-replay is not set")
	}
	var s Scenario
	var seed uint64
	if _, err := fmt.Sscan(*replay, &seed); err == nil {
		s = Generate(seed)
	} else {
		s = readScenario(t, *replay)
	}
	fmt.Print(s)
	if f := Run(s, os.Stdout); f != nil {
		t.Fatal(f)
	}
}

func readScenario(t *testing.T, file string) Scenario {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(string(text))
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return s
}
