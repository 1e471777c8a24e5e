// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tokengap

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const ms = time.Millisecond

func TestRecommendedTokenTimeout(t *testing.T) {
	for _, tc := range []struct {
		token, worst, least time.Duration
		short               bool
	}{
		{1000 * ms, 0, 0, false},
		{1000 * ms, 180 * ms, 400 * ms, false}, // an idle ring
		{1000 * ms, 500 * ms, 1000 * ms, false},
		{1000 * ms, 501 * ms, 1050 * ms, false},
		{1000 * ms, 666 * ms, 1350 * ms, false},
		{1000 * ms, 667 * ms, 1350 * ms, true},
		{1000 * ms, 2900 * ms, 5800 * ms, true}, // the timeout is extended while all members send heartbeats
		{3000 * ms, 900 * ms, 1800 * ms, false},
	} {
		if got := Least(tc.worst); got != tc.least {
			t.Errorf("longest gap %v: token %v, want %v", tc.worst, got, tc.least)
		}
		if got := Short(tc.token, tc.worst); got != tc.short {
			t.Errorf("token %v, longest gap %v: short %t, want %t", tc.token, tc.worst, got, tc.short)
		}
	}
}

// This test checks that raising the token timeout to the recommended value does not cause
// another warning, provided that the network delays stay the same. The risk exists because a
// longer timeout makes an idle ring hold the token longer, which lengthens the gaps between
// tokens.
func TestTimeoutRecommendationIsStable(t *testing.T) {
	const rest = 0.8 / 4.2
	for worst := 667 * ms; worst <= 3000*ms; worst += ms {
		next := Least(worst)
		then := worst + time.Duration(rest*float64(next-1000*ms))
		if Short(next, then) {
			t.Fatalf("a gap of %v recommends a token timeout of %v, which is too short for the resulting gap of %v", worst, next, then)
		}
	}
}

func TestLongestWaitForTheTokenIsRecordedEachHour(t *testing.T) {
	var r Record
	at := func(hour int, after time.Duration) time.Duration { return time.Duration(hour)*time.Hour + after }
	pair := func(hour int, after, gap time.Duration) {
		r.Break(at(hour, after), false)
		r.Token(at(hour, after))
		r.Token(at(hour, after) + gap)
	}
	pair(0, ms, 300*ms)
	pair(0, time.Minute, 200*ms)
	pair(1, ms, 900*ms)
	pair(3, ms, 100*ms)
	if diff := cmp.Diff([]Gap{{100 * ms, at(3, 101*ms)}, {900 * ms, at(1, 901*ms)}, {300 * ms, at(0, 301*ms)}}, r.Recent(at(3, time.Minute))); diff != "" {
		t.Error(diff)
	}
	pair(24, ms, 50*ms) // replaces hour 0
	if diff := cmp.Diff([]Gap{{50 * ms, at(24, 51*ms)}, {100 * ms, at(3, 101*ms)}, {900 * ms, at(1, 901*ms)}}, r.Recent(at(24, time.Minute))); diff != "" {
		t.Error(diff)
	}
	if got := r.Recent(at(60, 0)); len(got) != 0 {
		t.Errorf("a day later: %v", got)
	}
	if got := r.Worst(); got != (Gap{900 * ms, at(1, 901*ms)}) {
		t.Errorf("the longest of all: %v", got)
	}
	if a, b := r.Take(), r.Take(); a != 900*ms || b != 0 {
		t.Errorf("taken: %v, then %v", a, b)
	}
	r.Clear(at(60, 0))
	if r.Worst() != (Gap{}) || r.Since() != at(60, 0) {
		t.Errorf("cleared: %v since %v", r.Worst(), r.Since())
	}
}

// This test checks that a wait for the token counts as a gap even if the ring ended during the wait. Two
// conditions must hold: the ring ended because of a token timeout, and all of its members are also in the next
// ring. Otherwise, no gap must be recorded.
func TestSpuriousTokenTimeoutIsRecordedAsATokenDelay(t *testing.T) {
	for _, tc := range []struct {
		name      string
		late, all bool
		want      time.Duration
	}{
		{"somebody came", false, true, 0},
		{"somebody died", true, false, 0},
		{"nobody died", true, true, 1000 * ms},
	} {
		var r Record
		r.Token(5 * ms)
		r.Break(1005*ms, tc.late)
		r.Break(1500*ms, tc.late) // a ring that failed to form
		r.Formed(2000*ms, tc.all)
		r.Token(2001 * ms)
		r.Formed(2002*ms, true)
		if got := r.Worst().Length; got != tc.want {
			t.Errorf("%s: a gap of %v, want %v", tc.name, got, tc.want)
		}
	}
}
