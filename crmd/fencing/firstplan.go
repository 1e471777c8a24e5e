// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"time"
)

// A fencing can become unnecessary while a device is running, for example because an administrator cleans up the
// failure that caused the fencing. The DC learns this only from its plan, which is the latest transition that the
// scheduler has computed. A new DC does not receive the former DC's plan. When a new DC takes over a fencing that
// the cluster requested, the new DC therefore computes its own first plan before it starts another device.

// maxPlanWait applies to a fencing that a new DC has taken over from the former DC. It is how long the fencing
// waits for the new DC to compute its first transition. After that time, the fencing is withdrawn. If the fencing
// is still needed, the first transition requests it again.
const maxPlanWait = time.Minute

// awaitsPlan reports whether an operation must wait for this DC's first transition before starting a device. An
// operation waits only if all of its requests come from a transition of a former DC. An operation that is partway
// through a fencing level never waits.
func (c *Coordinator) awaitsPlan(m callContext, o *op) bool {
	requests := o.requests()
	return len(requests) > 0 && c.target(m, o.req.Target).NoPlanYet && !o.levels[0].hasActed() &&
		!slices.ContainsFunc(requests, func(r Request) bool { return r.planDeadline == 0 })
}

// isPlanOverdue reports whether an operation has waited too long for this DC's first plan.
func (c *Coordinator) isPlanOverdue(m callContext, o *op) bool {
	return c.awaitsPlan(m, o) && !slices.ContainsFunc(o.requests(), func(r Request) bool { return m.now < r.planDeadline })
}
