// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "time"

// minRoundedInterval is the shortest interval for which [nextRun] rounds. It keeps the error below a tenth.
const minRoundedInterval = 10 * time.Second

// nextRun returns when a recurring operation is due again if its last run has just ended. For a long interval, the time
// is rounded down to a whole second, because operations that start together need less CPU time; see ADR 46.
func nextRun(now, interval time.Duration) time.Duration {
	if interval < minRoundedInterval {
		return now + interval
	}
	return (now + interval).Truncate(time.Second)
}

// timers is a heap of waiting entries, ordered by due time and then by call ID.
type timers []*entry

func (t timers) Len() int { return len(t) }

func (t timers) Less(i, j int) bool {
	if t[i].due != t[j].due {
		return t[i].due < t[j].due
	}
	return t[i].call < t[j].call
}

func (t timers) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].heapAt, t[j].heapAt = i, j
}

// Push implements heap.Interface.
func (t *timers) Push(x any) {
	e := x.(*entry)
	e.heapAt = len(*t)
	*t = append(*t, e)
}

// Pop implements heap.Interface.
func (t *timers) Pop() any {
	old := *t
	e := old[len(old)-1]
	old[len(old)-1] = nil
	*t = old[:len(old)-1]
	e.heapAt = -1
	return e
}
