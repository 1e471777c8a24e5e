// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tokengap

import "time"

// Hours is the length of a [Record]'s history, in hours. For each hour, the Record keeps the longest gap between
// tokens.
const Hours = 24

// A Gap is a period without the token: its length and the time at which it ended.
type Gap struct{ Length, End time.Duration }

// A Record tracks the longest token gaps of a node. The zero value is ready to use.
type Record struct {
	since            time.Duration // start of the recording period
	worst            Gap
	hours            [Hours]Gap // indexed by the hour in which the gap ended, modulo Hours
	last             time.Duration
	waiting          bool          // the node has been waiting for a token since Record.last
	abandonedGap     time.Duration // the gap that caused the ring to be abandoned
	longestSinceTake time.Duration // the longest gap since the last call of Record.Take
}

// Token records that a token was accepted.
func (r *Record) Token(now time.Duration) {
	if r.waiting {
		r.addGap(now, now-r.last)
	}
	r.last, r.waiting = now, true
}

// Break records that a ring has ended. The argument "late" is true if the ring ended because of a token timeout.
func (r *Record) Break(now time.Duration, late bool) {
	if r.waiting && late {
		r.abandonedGap = now - r.last
	}
	r.waiting = false
}

// Formed records that a new ring has formed. The argument "all" is true if every member of the old ring is also in
// the new ring.
//
// If the old ring ended with a token timeout but lost no member, the token was merely late. Formed then records
// the time that the node waited for that token as a gap.
func (r *Record) Formed(now time.Duration, all bool) {
	if r.abandonedGap > 0 && all {
		r.addGap(now, r.abandonedGap)
	}
	r.abandonedGap = 0
}

func (r *Record) addGap(now, gap time.Duration) {
	r.longestSinceTake = max(r.longestSinceTake, gap)
	if gap > r.worst.Length {
		r.worst = Gap{gap, now}
	}
	if h := &r.hours[hourOf(now)%Hours]; gap > h.Length || hourOf(h.End) != hourOf(now) {
		*h = Gap{gap, now}
	}
}

func hourOf(t time.Duration) int { return int(t / time.Hour) }

// Worst returns the longest gap, or a zero Gap if there was none.
func (r *Record) Worst() Gap { return r.worst }

// Take returns the longest gap between tokens since Take was last called.
func (r *Record) Take() time.Duration {
	gap := r.longestSinceTake
	r.longestSinceTake = 0
	return gap
}

// Since returns the start of the recording period.
func (r *Record) Since() time.Duration { return r.since }

// Recent returns the longest gap of the current hour and of each earlier hour, newest
// first. Hours without a gap are omitted.
func (r *Record) Recent(now time.Duration) []Gap {
	var out []Gap
	for h := hourOf(now); h >= 0 && h > hourOf(now)-Hours; h-- {
		if g := r.hours[h%Hours]; g.Length > 0 && hourOf(g.End) == h {
			out = append(out, g)
		}
	}
	return out
}

// Clear discards all gaps and starts a new recording period.
func (r *Record) Clear(now time.Duration) {
	*r = Record{since: now, last: r.last, waiting: r.waiting}
}

// The recommended token timeout is rounded up to a multiple of roundingStep.
const roundingStep = 50 * time.Millisecond

// Least returns the recommended minimum token timeout for the given longest gap.
func Least(worst time.Duration) time.Duration {
	return (2*worst + roundingStep - 1) / roundingStep * roundingStep
}

// Short reports whether a token timeout is too close to the longest gap.
func Short(token, worst time.Duration) bool { return 2*token < 3*worst }
