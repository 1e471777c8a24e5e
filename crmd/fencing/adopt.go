// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"time"
)

// leftoverPatience is how long an operation that a former DC recorded waits to be
// asked for again, before it is closed.
const leftoverPatience = 5 * time.Second

// A leftover is an operation that a former DC recorded and nobody carries out.
type leftover struct {
	req   Request
	until time.Duration
}

// Adopt takes over what a former DC left. An operation whose devices were asked
// goes on where it stands: what succeeded is not repeated, and a run under way is
// waited for. One that was not begun is closed, unless its sender asks again.
// timeout is the usual one of a device's action.
func (c *Coordinator) Adopt(
	now time.Duration, wall time.Time, levels func(action, target string) [][]Device, timeout time.Duration, runners []Runner,
) Output {
	var out Output
	m := moment{now, wall, runners, &out}
	for _, e := range c.log.open() {
		req := Request{
			ID: e.ID, Target: e.Target, Action: e.Action, Client: e.Client, Origin: e.Origin,
			Timeout: timeout, BootID: e.BootID,
		}
		if o := c.same(m, req); o != nil {
			o.joined = append(o.joined, req)
			continue
		}
		tries := c.log.tries(e.ID)
		if len(tries) == 0 || tries[len(tries)-1].overdue <= now {
			c.left[e.ID] = leftover{req, now + leftoverPatience}
			continue
		}
		req.IfAbsent = tries[0].IfAbsent
		c.resume(m, c.begin(m, req, levels(e.Action, e.Target)), tries)
	}
	return out
}

// resume repeats for an operation what is known to have happened.
func (c *Coordinator) resume(m moment, o *op, tries []attempt) {
	o.began, o.aimedAt = tries[0].began, tries[0].began
	for _, t := range tries {
		o.seek(t.Device, t.Action)
		o.try(t.Node, t.ID, t.overdue)
		o.conditional = t.IfAbsent
		if t.answer != nil {
			o.take(*t.answer)
		}
	}
	if o.runID == "" {
		c.next(m, o)
	}
}

// closeLeftovers ends what nobody asked for again.
func (c *Coordinator) closeLeftovers(m moment) {
	for _, id := range slices.Sorted(maps.Keys(c.left)) {
		if l := c.left[id]; l.until <= m.now {
			delete(c.left, id)
			e := failure(l.req, abandonedWhy, m.wall)
			e.Abandoned = true
			m.event(e)
		}
	}
}
