// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"math/rand/v2"
	"time"
)

// A clock is the virtual time of a run. It jumps from one scheduled event to the next.
type clock struct {
	now    time.Duration
	events []event // a binary heap, ordered by time and then by serial
	serial uint64
	rng    *rand.Rand
}

type event struct {
	at     time.Duration
	serial uint64
	owner  *process // nil if the event does not belong to a simulated process
	run    func()
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.serial < o.serial }

// after schedules an event that happens outside the simulated processes.
func (c *clock) after(d time.Duration, run func()) { c.schedule(c.now+d, nil, run) }

// randomBetween returns a random duration within the given bounds.
func (c *clock) randomBetween(least, most time.Duration) time.Duration {
	return least + time.Duration(c.rng.Int64N(int64(most-least)+1))
}

func (c *clock) coin() bool { return c.rng.IntN(2) == 0 }

func (c *clock) schedule(at time.Duration, owner *process, run func()) {
	c.serial++
	c.events = append(c.events, event{max(at, c.now), c.serial, owner, run})
	h := c.events
	for i := len(h) - 1; i > 0 && h[i].before(&h[(i-1)/2]); i = (i - 1) / 2 {
		h[i], h[(i-1)/2] = h[(i-1)/2], h[i]
	}
}

// advance runs the next event.
func (c *clock) advance() {
	e := c.pop()
	c.now = e.at
	switch p := e.owner; {
	case p == nil:
		e.run()
	case p.dead:
	case p.paused > 0:
		p.backlog = append(p.backlog, e.run)
	default:
		e.run()
	}
}

func (c *clock) pop() event {
	first, last := c.events[0], len(c.events)-1
	c.events[0], c.events[last] = c.events[last], event{}
	c.events = c.events[:last]
	h := c.events
	for i := 0; ; {
		child := 2*i + 1
		if child+1 < len(h) && h[child+1].before(&h[child]) {
			child++
		}
		if child >= len(h) || !h[child].before(&h[i]) {
			return first
		}
		h[i], h[child] = h[child], h[i]
		i = child
	}
}
