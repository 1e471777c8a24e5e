// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package mutants

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/conformance/mutate"
)

// corpusDir is the location of the optional conformance corpus, outside the module.
var corpusDir = tier.CorpusPath("scheduler")

const (
	// runLimit is the timeout for one run of Pacemaker's crm_simulate.
	runLimit = 60 * time.Second
	// defaultMutations is the number of states to compare if QUORATE_MUTATIONS is not set.
	defaultMutations = 600
	// wantEqual is the percentage of states for which the results must be equal.
	wantEqual = 99.5
	// diffLines limits the number of lines that are saved for one difference.
	diffLines = 40
)

// fatalAssertion is the message that Pacemaker prints when its internal state is inconsistent. It
// does not always exit afterward.
const fatalAssertion = "Triggered fatal assertion"

// defaultDate is the time to use for states that have no execution date.
const defaultDate = "2026-07-15 12:00:00Z"

// outputKinds lists the outputs of crm_simulate to compare, under the names that the conformance
// corpus uses.
var outputKinds = []string{"code", "decisions", "summary", "dot", "exp", "scores"}

// A base is an unmodified cluster state from the corpus.
type base struct {
	Name string   `json:"name"`
	Args []string `json:"args"`

	text []byte
	date string // the argument for -t; empty if the CIB has an execution date
	now  time.Time
}

func TestMutatedCIBsMatchPacemaker(t *testing.T) {
	real := tier.PacemakerSimulator(t)
	h := &comparison{
		real: externalProgram(real), ours: runOurs, bases: readBases(t), keep: os.Getenv("QUORATE_KEEP"), tmp: memoryTempDir(t), differ: map[string]int{},
		maxChanges: int(envNumber("QUORATE_CHANGES", mutate.DefaultSteps)), rounds: int(envNumber("QUORATE_ROUNDS", 1)), //nolint:gosec // small numbers
	}
	count, first := envNumber("QUORATE_MUTATIONS", defaultMutations), envNumber("QUORATE_FIRST_SEED", 1)
	seeds := make(chan uint64)
	var group sync.WaitGroup
	for i := range envNumber("QUORATE_WORKERS", 2) {
		group.Go(func() {
			for seed := range seeds {
				h.runSeed(seed, int(i))
			}
		})
	}
	for seed := first; seed < first+count; seed++ {
		seeds <- seed
	}
	close(seeds)
	group.Wait()
	h.report(t)
}

// memoryTempDir returns a temporary directory for both programs, in memory if possible.
func memoryTempDir(t *testing.T) string {
	if dir, err := os.MkdirTemp("/dev/shm", "conformance"); err == nil {
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		return dir
	}
	return t.TempDir()
}

func envNumber(name string, fallback uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 63); err == nil {
		return n
	}
	return fallback
}

func readBases(t *testing.T) []*base {
	text, err := os.ReadFile(filepath.Join(tier.Corpus(t, "scheduler"), "tests.json"))
	if err != nil {
		t.Fatal(err)
	}
	var out []*base
	if err := json.Unmarshal(text, &out); err != nil {
		t.Fatal(err)
	}
	for _, b := range out {
		if b.text, err = os.ReadFile(filepath.Join(corpusDir, "xml", b.Name+".xml")); err != nil {
			t.Fatal(err)
		}
		root, err := document.Parse(b.text)
		if err != nil {
			t.Fatal(err)
		}
		b.date = defaultDate
		for i := 0; i+1 < len(b.Args); i += 2 {
			if b.Args[i] == "-t" {
				b.date = b.Args[i+1]
			}
		}
		sec, err := strconv.ParseInt(document.Get(root, "execution-date"), 10, 64)
		if err == nil && len(b.Args) == 0 {
			b.date, b.now = "", time.Unix(sec, 0).UTC()
			continue
		}
		if b.now, err = iso8601.ParseTime(b.date, time.UTC, time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

func (h *comparison) report(t *testing.T) {
	slices.Sort(h.lines)
	for _, l := range h.lines {
		t.Log(l)
	}
	if h.tried == 0 {
		t.Fatal("no cluster state was compared")
	}
	share := func(n int) float64 { return 100 * float64(n) / float64(h.tried) }
	t.Logf("%d states compared: %d (%.2f%%) equal in decisions and graph, %d (%.2f%%) completely equal; "+
		"Pacemaker rejected %d (of which we accepted %d), crashed on %d and was nondeterministic on %d; %d more differ on purpose",
		h.tried, h.equal, share(h.equal), h.all, share(h.all), h.refused, h.lenient, h.crashed, h.varying, h.excused)
	for _, k := range outputKinds {
		t.Logf("%-9s equal in %.2f%%", k, share(h.tried-h.differ[k]))
	}
	if share(h.equal) < wantEqual {
		t.Errorf("%.2f%% are equal in decisions and graph, want at least %.1f%%", share(h.equal), wantEqual)
	}
}
