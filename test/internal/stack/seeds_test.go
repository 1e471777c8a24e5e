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
	seedCount = flag.Int("seeds", 0, "how many seeds of each mode to run; 0 runs the tier's number")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	shrinks   = flag.Bool("shrink", false, "shrink and print the scenario of the first seed that fails in each way")
	replay    = flag.String("replay", "", "run this `scenario` with a trace: MODE:SEED, the name of a stored scenario, or a file")
)

// A mode is a kind of random scenario, with the number of seeds that each tier runs.
type mode struct {
	name        string
	quick, full int
}

var modes = []mode{{"plain", 100, 3000}, {"saboteur", 40, 1500}}

func (m mode) generate(seed uint64) *generator { return generate(seed, m.name == "saboteur") }

// A tally counts the outcomes of the seeds of one mode.
type tally struct {
	mu       sync.Mutex
	features map[string]int // guarded by mu, as are the other maps
	traits   map[string]int
	failures map[string][]uint64 // the seeds that fail, by signature
}

const unpromised = "nothing promised"

// Each mode is a subtest. It prints one line for each seed that fails. With -v, it also prints how often each feature
// was on, and each violation of G1 or G2 that happened outside their promise.
func TestRandomScenariosKeepTheGuarantees(t *testing.T) {
	for _, m := range modes {
		t.Run(m.name, func(t *testing.T) {
			began, count := cpuTime(t), cmp.Or(*seedCount, tier.Pick(m.quick, m.full))
			sum := &tally{features: map[string]int{}, traits: map[string]int{}, failures: map[string][]uint64{}}
			var next atomic.Int64
			var workers sync.WaitGroup
			for range runtime.GOMAXPROCS(0) {
				workers.Go(func() {
					for i := next.Add(1) - 1; i < int64(count); i = next.Add(1) - 1 {
						sum.run(t, m, *firstSeed+uint64(i)) //nolint:gosec // i is not negative
					}
				})
			}
			workers.Wait()
			t.Logf("%d seeds, %v of processor time each", count, ((cpuTime(t) - began) / time.Duration(count)).Round(time.Millisecond))
			sum.report(t, m)
			if n := sum.traits[unpromised]; count >= 100 && 10*n > count {
				t.Errorf("%d of %d runs lack fencing or break an assumption; make the generator do that less often", n, count)
			}
		})
	}
}

// run runs one seed and counts its outcome.
func (sum *tally) run(t *testing.T, m mode, seed uint64) {
	t.Helper()
	g := m.generate(seed)
	w := newWorld(g.scenario, nil)
	failure := w.run()
	sum.mu.Lock()
	defer sum.mu.Unlock()
	if failure != nil {
		line, _, _ := strings.Cut(failure.Error(), "\n")
		t.Errorf("%s:%d %s", m.name, seed, line)
		sum.failures[failure.Signature()] = append(sum.failures[failure.Signature()], seed)
	}
	for _, f := range g.features {
		sum.features[f]++
	}
	sum.traits["class "+string(w.cfg.class())]++
	for guarantee, f := range w.promise.waived {
		sum.traits["waived a violation of "+guarantee]++
		if testing.Verbose() && (guarantee == "G1" || guarantee == "G2") && !w.isNothingPromised() {
			t.Logf("%s:%d after more faults than its class allows: %v", m.name, seed, f)
		}
	}
	for trait, applies := range map[string]bool{
		unpromised:                     w.isNothingPromised(),
		"G1 and G2 applied at the end": w.isPromised("G1"),
		"G3 applied at the end":        w.isPromised("G3") && w.checks("G3"),
		"G4 applied at the end":        w.isPromised("G4") && w.checks("G4"),
		"applied a remedy":             w.recovery.remedies > 0,
		"reached the limit of plans":   w.transitions > maxTransitions,
	} {
		if applies {
			sum.traits[trait]++
		}
	}
}

func (sum *tally) report(t *testing.T, m mode) {
	t.Helper()
	for _, counts := range []map[string]int{sum.features, sum.traits} {
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			parts = append(parts, fmt.Sprint(name, ": ", counts[name]))
		}
		t.Log(strings.Join(parts, "; "))
	}
	for _, signature := range slices.Sorted(maps.Keys(sum.failures)) {
		first := slices.Min(sum.failures[signature])
		t.Logf("%d times, first in %s:%d: %s", len(sum.failures[signature]), m.name, first, signature)
		if *shrinks {
			t.Logf("shrunk to:\n%v", Shrink(m.generate(first).scenario, signature))
		}
	}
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
	i := slices.IndexFunc(modes, func(m mode) bool { return m.name == name })
	if seed, err := strconv.ParseUint(number, 10, 64); err == nil && i >= 0 {
		s = modes[i].generate(seed).scenario
	} else {
		s = loadScenario(t, *replay)
	}
	fmt.Print(s)
	if f := Run(s, os.Stdout); f != nil {
		t.Fatal(f)
	}
}
