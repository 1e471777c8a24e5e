// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fsa

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestTransitionTableMatchesGoldenFile compares the whole table with a golden file, so that any
// change shows up in review.
func TestTransitionTableMatchesGoldenFile(t *testing.T) {
	datadriven.RunTest(t, "testdata/table", func(_ *testing.T, _ *datadriven.TestData) string {
		var b strings.Builder
		for _, s := range States() {
			for _, in := range allInputs() {
				if next, ok := Next(s, in); ok && next != s {
					fmt.Fprintf(&b, "%-20s %-18s %s\n", s, in, next)
				}
			}
		}
		return b.String()
	})
}

func TestFinalStatesIgnoreAllInputs(t *testing.T) {
	for _, s := range []State{Terminate, Halt} {
		for _, in := range allInputs() {
			if next, _ := Next(s, in); next != s {
				t.Errorf("input %s moves the final state %s to %s", in, s, next)
			}
		}
	}
}

func TestEveryStateIsReachableAndCanStop(t *testing.T) {
	reached := map[State]bool{Starting: true}
	for range States() {
		for s := range reached {
			for _, in := range allInputs() {
				next, _ := Next(s, in)
				reached[next] = true
			}
		}
	}
	for _, s := range States() {
		if !reached[s] {
			t.Errorf("%s cannot be reached", s)
		}
		if next, _ := Next(s, InTerminate); next != Terminate && s != Halt {
			t.Errorf("state %s does not terminate on %s", s, InTerminate)
		}
	}
}

func TestNodeBecomesDCOnlyByWinningElection(t *testing.T) {
	for _, s := range States() {
		for _, in := range allInputs() {
			next, _ := Next(s, in)
			if next.IsDC() && !s.IsDC() && in != InElectionDC {
				t.Errorf("state %s moves to the DC state %s on %s", s, next, in)
			}
		}
	}
	if !slices.Contains(States(), Idle) {
		t.Error("S_IDLE is not listed")
	}
}

// allInputs lists all inputs.
func allInputs() []Input {
	return []Input{
		InPending, InElection, InElectionDC, InNotDC, InReleaseDC, InReleaseSuccess, InNodeJoin, InIntegrated,
		InFinalized, InPECalc, InPESuccess, InTESuccess, InStop, InTerminate, InError, InHalt,
	}
}
