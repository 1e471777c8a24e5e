// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"time"
)

// The cause of a fencing can end while a device is running, for example because an administrator cleans up the
// failure. Only the DC's plan shows that, and a new DC does not receive the plan of the former DC. A new DC therefore
// starts no device for an adopted request of the cluster until it has computed its own first plan.

// maxPlanWait limits how long an adopted fencing waits for the new DC's first plan. The fencing is withdrawn after that
// time. If it is still needed, the first plan requests it again.
const maxPlanWait = time.Minute

// awaitsPlan reports whether an operation must wait for this DC's first plan before it starts a device. An operation
// does not wait if it is partway through a level, or if one of its requests does not come from a former DC's plan.
func (c *Coordinator) awaitsPlan(m callContext, o *op) bool {
	requests := o.requests()
	return len(requests) > 0 && c.target(m, o.req.Target).NoPlanYet && !o.levels[0].hasActed() &&
		!slices.ContainsFunc(requests, func(r Request) bool { return r.planDeadline == 0 })
}

// isPlanOverdue reports whether an operation has waited too long for this DC's first plan.
func (c *Coordinator) isPlanOverdue(m callContext, o *op) bool {
	return c.awaitsPlan(m, o) && !slices.ContainsFunc(o.requests(), func(r Request) bool { return m.now < r.planDeadline })
}
