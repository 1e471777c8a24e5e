// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/pengine/explain"
)

// corpusDir is the location of the optional conformance corpus, outside the module.
var corpusDir = tier.CorpusPath("scheduler")

// These are the minimum success rates, in percent, that the corpus test requires.
const (
	wantHold    = 95 // answers in which every change has the predicted effect
	wantCauses  = 95 // questions whose answer names a cause
	wantChanges = 90 // questions whose answer suggests a change
)

// The corpus test asks only a sample of the possible questions. It asks one question out of every sampleQuick or
// sampleFull, depending on the tier. The environment variable EXPLAIN_EVERY overrides both numbers.
const sampleQuick, sampleFull = 401, 61

type corpusCase struct {
	Name string   `json:"name"`
	Args []string `json:"args"`
}

// answerStats holds statistics about the answers.
type answerStats struct {
	questions, causes, changes, single, direct int
	offered, hold, answers, answersHold        int
}

// TestSuggestedChangesHaveThePredictedEffectInRegressionCases asks typical questions about every cluster state in the corpus: why a
// resource moves, stops, restarts, does not start, or runs on one node and not on another. It
// applies each suggested change to the CIB, simulates the transition and compares the result with
// the prediction.
func TestSuggestedChangesHaveThePredictedEffectInRegressionCases(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(tier.Corpus(t, "scheduler"), "tests.json"))
	if err != nil {
		t.Fatal(err)
	}
	var cases []corpusCase
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	every := tier.Pick(sampleQuick, sampleFull)
	if v := os.Getenv("EXPLAIN_EVERY"); v != "" {
		if every, err = strconv.Atoi(v); err != nil {
			t.Fatal(err)
		}
	}
	total, kinds, asked := &answerStats{}, map[string]*answerStats{}, 0
	for _, c := range cases {
		if only := os.Getenv("EXPLAIN_CASE"); only != "" && only != c.Name {
			continue
		}
		in := c.input(t)
		e, err := explain.New(in)
		if err != nil {
			t.Fatal(err)
		}
		for _, q := range questions(t, in) {
			if d, err := e.Diagnose(q.Resource); q.Node == "" && (err != nil || d.Condition != explain.Running && d.Cause == "") {
				t.Errorf("%s: %s has the diagnosis %+v: %v", c.Name, q.Resource, d, err)
			}
			asked++
			if asked%every != 0 {
				continue
			}
			if kinds[q.kind] == nil {
				kinds[q.kind] = &answerStats{}
			}
			checkAnswer(t, c.Name, e, in, q, total, kinds[q.kind])
		}
	}
	for _, k := range slices.Sorted(maps.Keys(kinds)) {
		t.Logf("%-14s %s", k, kinds[k])
	}
	t.Logf("%-14s %s", "all", total)
	if total.answersHold*100 < wantHold*total.answers || total.causes*100 < wantCauses*total.questions || total.changes*100 < wantChanges*total.questions {
		t.Errorf("want at least %d%% correct answers, a cause for %d%% of the questions and a change for %d%%", wantHold, wantCauses, wantChanges)
	}
}

func percent(a, b int) float64 {
	if b == 0 {
		return 100
	}
	return 100 * float64(a) / float64(b)
}
