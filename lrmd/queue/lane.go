// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"slices"
	"time"
)

// A lane is a category of operations that has its own concurrency limit.
type lane struct {
	max      int
	slotTime time.Duration // how long a run counts against the limit; 0 means until it ends
	slots    []slot        // the runs that count against the limit, oldest first
	ready    []*resource   // resources whose next operation belongs to this lane
}

// A slot is a run that counts against a concurrency limit.
type slot struct {
	run   Run
	began time.Duration
}

// free frees the slot of a run, if the run still has one.
func (l *lane) free(run Run) {
	l.slots = slices.DeleteFunc(l.slots, func(s slot) bool { return s.run == run })
}

// freeExpired frees the slots of the runs that have used up their slot time. Those runs continue.
func (l *lane) freeExpired(now time.Duration) {
	for l.slotTime > 0 && len(l.slots) > 0 && l.slots[0].began+l.slotTime <= now {
		l.slots = l.slots[1:]
	}
}

// nextExpiry returns the time at which the next slot expires, if an operation is waiting for one.
func (l *lane) nextExpiry() (at time.Duration, ok bool) {
	if l.slotTime == 0 || len(l.ready) == 0 || len(l.slots) == 0 {
		return 0, false
	}
	return l.slots[0].began + l.slotTime, true
}
