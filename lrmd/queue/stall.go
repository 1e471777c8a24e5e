// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"time"

	"github.com/quorate/quorate/lrmd"
)

// The concurrency limit for recurring operations keeps monitors that share a lock or a busy disk from making each other
// time out. Such monitors keep answering, one after another. If no monitor answers, waiting gains nothing, and would hide
// the failures of all other resources on the node.

// stallTimeout is how long a recurring operation waits for a concurrency slot while no operation that has a slot answers.
const stallTimeout = 4 * time.Second

// stallsAt returns when the waiting recurring operations will stop waiting, unless an operation answers first.
func (c *Core) stallsAt() (at time.Duration, waits bool) {
	l := &c.recurring
	if len(l.ready) == 0 {
		return 0, false
	}
	return max(l.answeredAt, l.ready[0].queue[0].queuedAt) + stallTimeout, true
}

// overdraw starts all waiting recurring operations. Neither they nor the running ones count against the limit any longer,
// because any number of them may hang.
func (c *Core) overdraw(now time.Duration) {
	l := &c.recurring
	for _, r := range l.ready {
		c.start(now, r)
	}
	for _, e := range c.running {
		e.overdraws = c.lane(e) == l
	}
	l.ready, l.running = nil, 0
}

// The free method gives back the concurrency slot of an operation whose run has ended with the result res.
func (l *lane) free(now time.Duration, e *entry, res lrmd.Result) {
	if e.overdraws {
		e.overdraws = false
		return
	}
	l.running--
	if res.Status != lrmd.StatusTimeout {
		l.answeredAt = now
	}
}
