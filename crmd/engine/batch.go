// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// batchWrites removes the writes that can be combined with the given action from the queue; see [step.Batch].
func batchWrites(first step.Action, waiting *queue[step.Action]) (all step.Action, tokens []step.Token) {
	waiting.edit(func(list []step.Action) []step.Action {
		all, tokens, list = step.Batch(first, list)
		return list
	})
	return all, tokens
}

const (
	maxBatchDelay = 200 * time.Millisecond
	// busyWindow is how long the previous CIB write stays relevant. The function batchDelay uses the duration of that
	// write to estimate the CIB's load. If the write ended more than busyWindow ago, the CIB is assumed to be idle.
	busyWindow = time.Second
)

// lastWrite records when the previous write began and ended.
type lastWrite struct {
	began, ended time.Duration
	leftOthers   bool // other writes were already waiting when it began
}

// batchDelay returns how long to delay writing the record of a pending operation. The delay allows the record to
// be batched with other records, or with the operation's result. The delay equals the duration of the previous
// write, up to maxBatchDelay, so it is negligible on a quiet cluster. A record that was queued throughout that write
// has waited long enough, and a further delay would only let the backlog grow.
func (l lastWrite) batchDelay(next step.Action, now time.Duration) time.Duration {
	if w, ok := next.(step.Write); !ok || !w.Pending || l.leftOthers || now-l.ended > busyWindow {
		return 0
	}
	return min(l.ended-l.began, maxBatchDelay)
}
