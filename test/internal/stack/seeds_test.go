// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

var (
	seedCount = flag.Int("seeds", 0, "how many seeds to run; 0 runs the default number")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	toShrink  = flag.Int("shrink", 1, "how many failures of each signature to shrink")
	only      = flag.String("only", "", "run only scenarios that match this `regexp`; a dot matches newlines too")
	replay    = flag.String("replay", "", "a `seed or file` whose scenario TestReplayScenarioFromCommandLine runs with a trace; "+
		"a prefix, as in fencing:SEED, names another generator")
)

// A family is a scenario generator together with the default number of seeds to test. The number is in the field
// "short" if the tests run with the -short flag, and in the field "quick" otherwise.
type family struct {
	generate     func(seed uint64) Scenario
	quick, short int
}

type failedSeed struct {
	seed    uint64
	failure *Failure
}

func TestRandomScenariosKeepTheGuarantees(t *testing.T) {
	family{generate: Generate, quick: 450, short: 20}.test(t)
}

// The names of the following tests contain "Random" on purpose, so that a long run with "-run Random" covers all
// families of scenarios.
func TestRandomFencingScenariosKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateFencing, quick: 35, short: 4}.test(t)
}

func TestRandomRoutineScenariosKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateRoutine, quick: 100, short: 4}.test(t)
}

func TestRandomLateFencingResultsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateLateAnswers, quick: 35, short: 4}.test(t)
}

func TestRandomOptionsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateOptions, quick: 60, short: 4}.test(t)
}

func TestRandomRemoteStorageFencingKeepsTheGuarantees(t *testing.T) {
	family{generate: GenerateRemoteStorage, quick: 30, short: 4}.test(t)
}

func TestRandomUnmanagedResourcesKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateUnmanaged, quick: 40, short: 4}.test(t)
}

func TestRandomFailuresKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateFailures, quick: 60, short: 4}.test(t)
}

func TestRandomExecutorRestartsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateRestarts, quick: 20, short: 4}.test(t)
}

func TestRandomDegradedServicesKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateDegraded, quick: 30, short: 4}.test(t)
}

func TestRandomStartDelaysKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateDelays, quick: 40, short: 4}.test(t)
}

func TestRandomDeletionsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateDeletions, quick: 40, short: 4}.test(t)
}

func TestRandomBurstsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateBursts, quick: 60, short: 4}.test(t)
}

func TestRandomFaultyBurstsKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateFaultyBursts, quick: 40, short: 4}.test(t)
}

func TestRandomFullDisksKeepTheGuarantees(t *testing.T) {
	family{generate: GenerateFullDisks, quick: 40, short: 4}.test(t)
}

func TestRandomEvidenceKeepsTheGuarantees(t *testing.T) {
	family{generate: GenerateEvidence, quick: 40, short: 4}.test(t)
}

func (fam family) test(t *testing.T) {
	t.Helper()
	count := *seedCount
	switch {
	case count > 0:
	case testing.Short():
		count = fam.short
	default:
		count = fam.quick
	}
	began := cpuTime(t)
	failed := fam.runSeeds(fam.chooseSeeds(t, count))
	perSeed := (cpuTime(t) - began) / time.Duration(count)
	groups := map[string][]failedSeed{}
	for _, f := range failed {
		groups[f.failure.Signature()] = append(groups[f.failure.Signature()], f)
	}
	t.Logf("%d seeds from %d, %d failed, %v of CPU time per seed",
		count, *firstSeed, len(failed), perSeed.Round(100*time.Microsecond))
	for _, signature := range slices.Sorted(maps.Keys(groups)) {
		if group := groups[signature]; group[0].failure.Limit != "" {
			t.Logf("%s\n%d seeds, such as %d", signature, len(group), group[0].seed)
			continue
		}
		t.Errorf("%s\n%s", signature, fam.describeFailures(groups[signature]))
	}
}

func (fam family) chooseSeeds(t *testing.T, count int) []uint64 {
	t.Helper()
	const maxSkipped = 1_000_000
	wanted, err := regexp.Compile("(?s)" + *only)
	if err != nil {
		t.Fatalf("-only: %v", err)
	}
	var seeds []uint64
	for seed, skipped := *firstSeed, 0; len(seeds) < count; seed++ {
		switch {
		case *only == "" || wanted.MatchString(fam.generate(seed).String()):
			seeds, skipped = append(seeds, seed), 0
		case skipped == maxSkipped:
			t.Fatalf("-only: %d scenarios in a row do not match %s", maxSkipped, *only)
		default:
			skipped++
		}
	}
	return seeds
}

// runSeeds runs the scenario of each seed, using all processors. It returns the seeds that failed.
func (fam family) runSeeds(seeds []uint64) []failedSeed {
	var next atomic.Int64
	var workers sync.WaitGroup
	results := make([]failedSeed, len(seeds))
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(seeds)); i = next.Add(1) - 1 {
				f := Run(fam.generate(seeds[i]), nil)
				results[i] = failedSeed{seeds[i], f}
				if f != nil && testing.Verbose() {
					fmt.Printf("seed %d: %v\n", seeds[i], f)
				}
			}
		})
	}
	workers.Wait()
	return slices.DeleteFunc(results, func(f failedSeed) bool { return f.failure == nil })
}

// describeFailures lists the seeds that failed with the same signature, and shrinks the scenarios of the first few
// seeds.
func (fam family) describeFailures(group []failedSeed) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d seeds:", len(group))
	for _, f := range group {
		fmt.Fprintf(&b, " %d", f.seed)
	}
	for _, f := range group[:min(len(group), *toShrink)] {
		s := Shrink(fam.generate(f.seed), f.failure.Signature())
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

func TestReplayScenarioFromCommandLine(t *testing.T) {
	if *replay == "" {
		t.Skip("-replay is not set")
	}
	generators := map[string]func(uint64) Scenario{
		"": Generate, "fencing:": GenerateFencing, "routine:": GenerateRoutine, "late:": GenerateLateAnswers,
		"options:": GenerateOptions, "remote:": GenerateRemoteStorage, "unmanaged:": GenerateUnmanaged,
		"failures:": GenerateFailures, "degraded:": GenerateDegraded, "restarts:": GenerateRestarts,
		"delays:": GenerateDelays, "deletions:": GenerateDeletions, "bursts:": GenerateBursts,
		"faulty:": GenerateFaultyBursts, "full:": GenerateFullDisks, "evidence:": GenerateEvidence,
	}
	var s Scenario
	prefix := strings.TrimRight(*replay, "0123456789")
	if seed, err := strconv.ParseUint((*replay)[len(prefix):], 10, 64); err == nil && generators[prefix] != nil {
		s = generators[prefix](seed)
	} else {
		s = loadScenario(t, *replay)
	}
	fmt.Print(s)
	if f := Run(s, os.Stdout); f != nil {
		t.Fatal(f)
	}
}
