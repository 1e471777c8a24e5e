// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

var (
	seedCount = flag.Int("seeds", 0, "how many seeds of each family to run; 0 runs the tier's number")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	replay    = flag.String("replay", "", "run this `scenario` with a trace: FAMILY:SEED, the name of a stored scenario, or a file")
)

// A family is a generator of scenarios, with the number of seeds that each tier runs.
type family struct {
	name        string
	generate    func(seed uint64) Scenario
	quick, full int
}

var families = []family{
	{"general", Generate, 60, 2400},
	{"routine", GenerateRoutine, 6, 300},
	{"bursts", GenerateBursts, 8, 300},
	{"faulty-bursts", GenerateFaultyBursts, 4, 200},
	{"options", GenerateOptions, 6, 400},
	{"unmanaged", GenerateUnmanaged, 5, 300},
	{"failures", GenerateFailures, 10, 400},
	{"restarts", GenerateRestarts, 5, 200},
	{"degraded", GenerateDegraded, 3, 150},
	{"delays", GenerateDelays, 3, 200},
	{"deletions", GenerateDeletions, 6, 200},
	{"full-disks", GenerateFullDisks, 1, 30},
	{"sbd", GenerateSBD, 5, 300},
	{"quorum-device", GenerateQuorumDevice, 15, 400},
	{"fencing", GenerateFencing, 10, 400},
	{"late-answers", GenerateLateAnswers, 20, 400},
	{"evidence", GenerateEvidence, 5, 200},
	{"power", generatePowerFencing, 15, 400},
	{"shutdowns", generateShutdownsAndLoss, 25, 500},
	{"hypervisors", generateHypervisors, 25, 500},
	{"remote-nodes", generateRemoteEvents, 7, 300},
	{"remote-storage", GenerateRemoteStorage, 2, 80},
	{"failed-guests", generateFailedGuestStarts, 4, 140},
}

// scenario returns the scenario of a seed, in which only the promised guarantees are checked.
func (f family) scenario(seed uint64) Scenario {
	s := f.generate(seed)
	s[0] = s[0].withArg("check", "promised")
	return s
}

// A seedRun is the outcome of one seed.
type seedRun struct {
	id       string // FAMILY:SEED
	scenario Scenario
	failure  *Failure
	traits   []string // what the summary counts
}

const unpromised = "nothing promised"

// Each family is a subtest. A seed may fail only if it is listed in testdata/unfixed/seeds.txtar with that signature.
func TestRandomScenariosKeepTheGuarantees(t *testing.T) {
	known := readKnownFailures(t)
	total, counts := 0, map[string]int{}
	for _, f := range families {
		t.Run(f.name, func(t *testing.T) {
			began := cpuTime(t)
			runs := f.run(cmp.Or(*seedCount, tier.Pick(f.quick, f.full)))
			t.Logf("%d seeds, %v of processor time each", len(runs), ((cpuTime(t) - began) / time.Duration(len(runs))).Round(time.Millisecond))
			total += len(runs)
			for _, r := range runs {
				known.judge(t, r)
				for _, trait := range r.traits {
					counts[trait]++
				}
			}
		})
	}
	for _, trait := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%s: %d of %d runs", trait, counts[trait], total)
	}
	if total >= 100 && 5*counts[unpromised] > total {
		t.Errorf("%d of %d runs lack fencing or break an assumption; make the generators do that less often", counts[unpromised], total)
	}
}

// run runs a number of seeds on all processors.
func (f family) run(count int) []seedRun {
	var next atomic.Int64
	var workers sync.WaitGroup
	runs := make([]seedRun, count)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(count); i = next.Add(1) - 1 {
				runs[i] = f.runSeed(*firstSeed + uint64(i)) //nolint:gosec // i is not negative
			}
		})
	}
	workers.Wait()
	return runs
}

func (f family) runSeed(seed uint64) seedRun {
	r := seedRun{id: fmt.Sprint(f.name, ":", seed), scenario: f.scenario(seed)}
	w := newWorld(r.scenario, nil)
	r.failure = w.run()
	r.traits = append(r.traits, "class "+string(w.cfg.class()))
	for guarantee := range w.promise.waived {
		r.traits = append(r.traits, "waived a violation of "+guarantee)
	}
	for trait, applies := range map[string]bool{
		unpromised:                         w.cfg.class() == unprotectedClass || w.promise.isAssumptionBroken,
		"broke an assumption":              w.promise.isAssumptionBroken,
		"G1, G2 and G5 applied at the end": w.isPromised("G1"),
		"G3 applied at the end":            w.isPromised("G3"),
		"G4 applied at the end":            w.isPromised("G4"),
		"applied a remedy":                 w.recovery.remedies > 0,
	} {
		if applies {
			r.traits = append(r.traits, trait)
		}
	}
	return r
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
	var s Scenario
	name, number, _ := strings.Cut(*replay, ":")
	i := slices.IndexFunc(families, func(f family) bool { return f.name == name })
	if seed, err := strconv.ParseUint(number, 10, 64); err == nil && i >= 0 {
		s = families[i].scenario(seed)
	} else {
		s = loadScenario(t, *replay)
	}
	fmt.Print(s)
	if f := Run(s, os.Stdout); f != nil {
		t.Fatal(f)
	}
}
