// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package mutants

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// selfComparison returns a comparison that does not need Pacemaker, so that the comparison code itself can be
// tested. The given function stands in for Pacemaker's crm_simulate. The only input is the CIB in the testdata
// directory of the mutate package.
func selfComparison(t *testing.T, real crmSimulate) *comparison {
	t.Helper()
	text, err := os.ReadFile("../mutate/testdata/cluster.xml")
	if err != nil {
		t.Fatal(err)
	}
	b := &base{Name: "own", text: text, date: defaultDate, now: time.Date(2026, 7, 15, 12, 0, 0, 0, time.UTC)}
	return &comparison{
		real:       real,
		ours:       runOurs,
		bases:      []*base{b},
		tmp:        memoryTempDir(t),
		keep:       t.TempDir(),
		differ:     map[string]int{},
		maxChanges: 4,
		rounds:     2,
	}
}

const ownSeeds = 20

func TestIdenticalSimulatorsShowNoDifference(t *testing.T) {
	h := selfComparison(t, runOurs)
	for seed := range uint64(ownSeeds) {
		h.runSeed(seed, 0)
	}
	if h.tried < ownSeeds || h.equal != h.tried || h.all != h.tried || h.varying+h.crashed > 0 {
		t.Errorf("cluster states: %d tried, %d with equal decisions, %d completely equal, %d varying, %d crashed",
			h.tried, h.equal, h.all, h.varying, h.crashed)
	}
}

// withReplacedOutput runs our program and replaces a string in its output.
func withReplacedOutput(from, to string) crmSimulate {
	return func(args []string, out *bytes.Buffer) int {
		code := runOurs(args, out)
		text := strings.ReplaceAll(out.String(), from, to)
		out.Reset()
		out.WriteString(text)
		return code
	}
}

func TestComparisonReportsWhichOutputDiffers(t *testing.T) {
	for _, c := range []struct {
		from, to, kind string
		equal          bool
	}{
		{"Start ", "Launch ", "decisions", false},
		{"Pseudo action", "No action", "summary", true},
		{"allocation score", "another score", "scores", true},
	} {
		h := selfComparison(t, withReplacedOutput(c.from, c.to))
		seeds := uint64(ownSeeds)
		if !tier.IsFull() {
			seeds = 2 // two seeds are enough to produce each kind of difference
		}
		for seed := range seeds {
			h.runSeed(seed, 0)
		}
		if h.differ[c.kind] == 0 || h.all == h.tried || (h.equal == h.tried) != c.equal {
			t.Errorf("%s for %s: %d states tried, %d with equal decisions, %d completely equal, %v", c.to, c.from, h.tried, h.equal, h.all, h.differ)
		}
		if files, err := os.ReadDir(h.keep); err != nil || len(files) == 0 || len(h.lines) == 0 {
			t.Errorf("%s for %s: the difference was not saved: %v", c.to, c.from, err)
		}
	}
}

func TestCrashIsNotCountedAsDifference(t *testing.T) {
	h := selfComparison(t, func([]string, *bytes.Buffer) int { return 139 })
	h.runSeed(1, 0)
	if h.crashed != 1 || h.tried != 0 {
		t.Errorf("%d crashed, %d tried", h.crashed, h.tried)
	}
}

func TestRejectedCIBIsNotCountedAsDifference(t *testing.T) {
	h := selfComparison(t, func([]string, *bytes.Buffer) int { return codeInvalid })
	h.runSeed(1, 0)
	if h.refused != 1 || h.lenient != 1 || h.tried != 0 {
		t.Errorf("%d refused, %d only by the reference, %d tried", h.refused, h.lenient, h.tried)
	}
}
