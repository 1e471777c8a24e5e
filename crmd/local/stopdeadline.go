// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// This file limits how long a node without a DC waits for the results of its stops.

// extendDeadlines must be called before op is submitted to the executor of m. It gives op and the other running steps
// on m the same deadline. The other steps need the extension because op can overtake them in the executor's queue.
func (l *Node) extendDeadlines(m *machine, op lrmd.Op) {
	deadline := m.resultDeadline(op)
	for key, r := range l.selfStop.running { // any order: the steps are independent
		if r.machine == m {
			r.deadline = max(r.deadline, deadline)
			l.selfStop.running[key] = r
		}
	}
}

// resultDeadline returns the time by which an operation must have a result, assuming that the operation is
// submitted now. The deadline allows for the worst case, in which the executor runs all its other operations
// first.
func (l *machine) resultDeadline(op lrmd.Op) time.Duration {
	wait := op.LongestRun() + time.Second
	for _, other := range l.unfinishedOps {
		wait += other.LongestRun()
	}
	for _, other := range l.accepted {
		// Add notifications separately, because they are not tracked as unfinished operations.
		if other.Action == "notify" {
			wait += other.StartDelay + other.Timeout
		}
	}
	return l.Now.Mono + wait
}

// setStopTimer sets the timer for the earliest deadline of the running operations. It does
// nothing if the node has a DC, because the DC then watches the timeouts.
func (l *Node) setStopTimer() {
	if l.alone {
		first := slices.MinFunc(slices.Collect(maps.Values(l.selfStop.running)), func(a, b runningStep) int {
			return cmp.Compare(a.deadline, b.deadline)
		})
		l.Emit(step.SetTimer{Name: timerAlone, At: first.deadline})
	}
}
