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
//
// A DC also needs a new plan if other nodes may have had quorum without it, as during a pause of its machine. Those
// nodes may have fenced the target, which may be healthy again.

// maxPlanWait is how long a fencing waits for a new plan. After that time, the fencing is withdrawn. If the fencing
// is still needed, the next transition requests it again.
const maxPlanWait = time.Minute

// NotePlan records that the DC has a new plan.
func (c *Coordinator) NotePlan() { c.planEpoch = c.log.epoch }

// doubtAfterMissedQuorum makes an operation wait for a new plan if a quorum was missed since the operation last advanced.
// For a remote node, it also distrusts the outlets that have been switched off. For a cluster node, a new boot ID
// would reveal that the other nodes have restored them.
func (c *Coordinator) doubtAfterMissedQuorum(m callContext, o *op) {
	if o.gapEpoch == c.log.gapEpoch || o.req.Action == "on" || len(o.levels) == 0 {
		return
	}
	o.gapEpoch = c.log.gapEpoch
	for _, r := range o.allRequests() {
		if r.isPlanned() {
			r.planDeadline = m.now + maxPlanWait
		}
	}
	if c.target(m, o.req.Target).IsRemote {
		o.distrustOutlets()
	}
}

// awaitsPlan reports whether an operation must wait for a new plan before starting a device. An operation waits only
// if all of its requests come from an outdated plan. An operation that is partway through a fencing level never waits.
func (c *Coordinator) awaitsPlan(m callContext, o *op) bool {
	requests := o.requests()
	isOutdated := c.target(m, o.req.Target).NoPlanYet || c.planEpoch < c.log.gapEpoch
	return len(requests) > 0 && isOutdated && !o.levels[0].hasActed() &&
		!slices.ContainsFunc(requests, func(r Request) bool { return r.planDeadline == 0 })
}

// isPlanOverdue reports whether an operation has waited too long for a new plan.
func (c *Coordinator) isPlanOverdue(m callContext, o *op) bool {
	return c.awaitsPlan(m, o) && !slices.ContainsFunc(o.requests(), func(r Request) bool { return m.now < r.planDeadline })
}
