// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tier

import "testing"

// A recorder notes how a test would have ended.
type recorder struct{ outcome string }

func (*recorder) Helper()                 {}
func (r *recorder) Skipf(string, ...any)  { r.outcome = "skipped" }
func (r *recorder) Fatalf(string, ...any) { r.outcome = "failed" }

func TestTierDecidesWhetherTestIsSkipped(t *testing.T) {
	for _, tt := range []struct{ tier, long, missing string }{
		{tier: "", long: "skipped", missing: "skipped"},
		{tier: "quick", long: "skipped", missing: "skipped"},
		{tier: "full", long: "", missing: "failed"},
	} {
		t.Setenv(Variable, tt.tier)
		var long, missing recorder
		RequireFull(&long)
		Missing(&missing, "the program is not installed")
		if long.outcome != tt.long || missing.outcome != tt.missing {
			t.Errorf("tier %q: got %q for a long test and %q for a missing prerequisite, want %q and %q",
				tt.tier, long.outcome, missing.outcome, tt.long, tt.missing)
		}
	}
}
