// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// inheritedOpTimeout is how long a former DC's operation stays open, so that the requester
// has time to ask again.
const inheritedOpTimeout = 5 * time.Second

// An inheritedOp is a former DC's unfinished fencing operation for which no device is running.
type inheritedOp struct {
	req   Request
	until time.Duration
}

// Adopt takes over the unfinished fencing operations of a former DC. If a device has already been
// started, the operation continues: the coordinator skips the successful steps and waits for the
// running device. Any other operation is closed unless the requester asks again. The timeout
// argument is the default timeout of a device's action.
func (c *Coordinator) Adopt(
	now time.Duration, wall time.Time, levels func(action, target string) [][]Device, timeout time.Duration, runners []Runner,
) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	for _, e := range c.log.pendingOps() {
		req := Request{
			ID: e.ID, Target: e.Target, Action: e.Action, Client: e.Client, Origin: e.Origin,
			Timeout: timeout, BootID: e.BootID,
		}
		if o := c.findEquivalent(m, req); o != nil {
			// Assume that the target's absence was the only reason for the request. If the former
			// DC had a second reason, the next scheduler run requests fencing again.
			req.IfAbsent = req.isFromCluster() && !req.isForOutage() && o.longestCondition() != always
			req.IfNoQuorum = req.isFromCluster() && !req.isForOutage() && o.endsWithQuorum()
			o.joined = append(o.joined, req)
			continue
		}
		tries := c.log.attemptsOf(e.ID)
		if len(tries) == 0 || tries[len(tries)-1].overdue <= now {
			c.left[e.ID] = inheritedOp{req, now + inheritedOpTimeout}
			continue
		}
		req.IfAbsent, req.IfNoQuorum = tries[0].IfAbsent, tries[0].IfNoQuorum
		c.resume(m, c.begin(m, req, levels(e.Action, e.Target)), tries)
	}
	for _, e := range c.log.abandonedOps() {
		c.awaitAbandoned(m, e, levels)
	}
	return out
}

// awaitAbandoned waits for a fence device that is still running for an abandoned operation. If the
// device succeeds, the target does not have to be fenced a second time. Operations are abandoned
// when two partitions merge: one DC steps down and leaves its operations unfinished.
//
// The device may have succeeded before this DC took over. That result is accepted too, unless the
// target may have been alive since then.
//
// The device must form a whole fencing level, and the target's boot ID must be known. The
// device must also power off or reset the target. Cutting the target off from storage is
// not enough, because the other DC may have restored the access. Requests from clients are
// skipped, because clients repeat their requests.
func (c *Coordinator) awaitAbandoned(m callContext, e Event, levels func(action, target string) [][]Device) {
	req := Request{ID: e.ID, Target: e.Target, Action: e.Action, Client: e.Client, Origin: e.Origin, BootID: e.BootID}
	tries := c.log.attemptsOf(e.ID)
	if len(tries) == 0 || !req.isFromCluster() || req.Action == "on" || c.Busy(req.Target) {
		return
	}
	run := tries[len(tries)-1]
	succeeded := run.answer != nil && run.answer.OK && !run.isOutdated
	running := run.answer == nil &&
		slices.ContainsFunc(m.runners, func(r Runner) bool { return strings.EqualFold(r.Name, run.Node) })
	target := c.target(m, req.Target)
	sameBoot := req.BootID != "" && req.BootID == target.BootID || target.wasUpAt(run.earliest())
	if !running && !succeeded || m.now >= run.overdue || !sameBoot || run.Action != req.Action {
		return
	}
	for _, level := range levels(req.Action, req.Target) {
		if len(level) == 1 && level[0].ID == run.Device && !level[0].Unfences {
			o := c.begin(m, req, [][]Device{level})
			o.abandoned = true
			c.resume(m, o, []attempt{run})
			return
		}
	}
}

// resume rebuilds an operation's progress from the logged device runs and their results. If no
// device is still running, resume advances the operation.
func (c *Coordinator) resume(m callContext, o *op, tries []attempt) {
	o.began, o.bootIDSetAt = tries[0].began, tries[0].earliest()
	for _, t := range tries {
		o.seekStep(t.Device, t.Action)
		o.recordRun(t.Node, t.ID, t.overdue)
		o.runCondition, o.runIfNoQuorum = conditionOf(t.IfAbsent, t.IfUnusable), t.IfNoQuorum
		if t.answer != nil {
			o.recordAnswer(*t.answer)
		}
	}
	if o.runID == "" {
		c.advance(m, o)
	}
}

// expireInheritedOps fails the operations of a former DC that were not requested again in time.
func (c *Coordinator) expireInheritedOps(m callContext) {
	for _, id := range slices.Sorted(maps.Keys(c.left)) {
		if l := c.left[id]; l.until <= m.now {
			delete(c.left, id)
			e := failure(l.req, abandonedWhy, m.wall)
			e.Abandoned = true
			m.event(e)
		}
	}
}
