// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"time"
)

// inheritedOpTimeout applies to a fencing operation that the former DC accepted but did not start. The new DC waits
// this long for the requester to repeat the request. If the request is not repeated in time, the operation fails.
const inheritedOpTimeout = 5 * time.Second

// unknownLag is a very long duration that is used if it is unknown when a fence device really started. Subtracting
// unknownLag from the recorded start time gives a time before any boot of the target. The coordinator must then assume
// that the target has rebooted since the device started, unless a matching boot ID proves otherwise.
const unknownLag = 100 * 365 * 24 * time.Hour

// An inheritedOp is a fencing operation that a former DC did not finish. No fence device is running for the
// operation.
type inheritedOp struct {
	req   Request
	until time.Duration
}

// Adopt takes over the unfinished fencing operations of a former DC. If the former DC has already started a device
// for an operation, the operation continues. The coordinator then skips the steps that have succeeded, and waits
// for the device that is running. If no device was started, the operation fails unless the requester repeats the
// request. The argument timeout is the default timeout of a device's action.
func (c *Coordinator) Adopt(
	now time.Duration, wall time.Time, levels func(action, target string) [][]Device, timeout time.Duration, runners []Runner,
) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	for _, e := range c.log.pendingOps() {
		req := requestOf(e, timeout)
		if !req.isFromCluster() && req.Origin != "" && !m.hasRunner(req.Origin) {
			req.dropped = clientLeftWhy
		}
		if req.isPlanned() {
			req.planDeadline = now + maxPlanWait
		}
		if e.Joined {
			req.joinedAt = now
		}
		if o := c.findEquivalent(m, req); o != nil {
			// This request will share the existing operation o. The conditions for withdrawing the request were known
			// only to the former DC, so use the conditions of o instead. If the request is withdrawn too early as a
			// result, the next scheduler run asks for the fencing again.
			req.IfAbsent = req.isFromCluster() && !req.isForOutage() && o.longestCondition() != always
			req.IfNoQuorum = req.isFromCluster() && !req.isForOutage() && o.endsWithQuorum()
			o.join(m, req)
			continue
		}
		tries := c.log.attemptsOf(e.ID)
		if len(tries) == 0 || c.answerDeadline(tries[len(tries)-1].overdue) <= now {
			c.left[e.ID] = inheritedOp{req, now + inheritedOpTimeout}
			continue
		}
		req.IfAbsent, req.IfNoQuorum = tries[0].IfAbsent, tries[0].IfNoQuorum
		c.begin(m, req, levels(e.Action, e.Target)).resume(tries)
	}
	// Resume the operations only after all requests have been adopted, because an operation might finish at once.
	c.resumeWaiting(m)
	for _, e := range c.log.abandonedOps() {
		c.awaitAbandoned(m, e, levels, timeout)
	}
	c.adoptReported(m, levels, timeout)
	return out
}

// awaitAbandoned makes the coordinator wait for the fence device that an abandoned operation started last. An operation
// is abandoned when two partitions merge and the DC that was executing the operation steps down.
//
// A node's election vote might list that device together with the target's boot ID. In that case adoptReported handles
// the device. This method covers all other cases. It skips operations that a client requested, because clients repeat
// their requests.
func (c *Coordinator) awaitAbandoned(m callContext, e Event, levels func(action, target string) [][]Device, timeout time.Duration) {
	req := requestOf(e, timeout)
	tries := c.log.attemptsOf(e.ID)
	if len(tries) == 0 || !req.isFromCluster() || c.Busy(req.Target) {
		return
	}
	if last := tries[len(tries)-1]; last.answer != nil || m.hasRunner(last.Node) {
		c.awaitRun(m, req, last, levels)
	}
}

// awaitRun takes over a fencing operation for which another DC has already started a device.
// The coordinator waits for the result of that device, so that the target is not fenced twice.
// The takeover requires all of these conditions:
//   - The device is the only one in its fencing level.
//   - This DC knows that the target has not rebooted.
//   - The device powers off or resets the target. Revoking storage access is not enough,
//     because the other DC might have restored the access.
//
// If the device has already succeeded, the coordinator uses that result, unless the target
// might have been alive afterward. If the device fails, the coordinator tries other devices
// only if the same fencing has been requested again in the meantime.
func (c *Coordinator) awaitRun(m callContext, req Request, run attempt, levels func(action, target string) [][]Device) {
	if req.Action == "on" || run.Action != req.Action || m.now >= c.answerDeadline(run.overdue) {
		return
	}
	succeeded := run.answer != nil && run.answer.OK && !run.isOutdated
	running := run.answer == nil
	target := c.target(m, req.Target)
	sameBoot := req.BootID != "" && req.BootID == target.BootID || target.wasUpAt(run.earliest())
	all := levels(req.Action, req.Target)
	at := slices.IndexFunc(all, func(l []Device) bool { return len(l) == 1 && l[0].ID == run.Device && !l[0].Unfences })
	if !running && !succeeded || !sameBoot || at < 0 {
		return
	}
	delete(c.left, req.ID)
	req.dropped = abandonedWhy
	o := c.begin(m, req, slices.Concat(all[at:at+1], all[:at], all[at+1:]))
	first := o.levels[0]
	o.resume([]attempt{run})
	if o.waits {
		c.advance(m, o)
	}
	clear(first.tried) // Allow a retry on the same node. That node may have refused the former DC's command.
}

func requestOf(e Event, timeout time.Duration) Request {
	return Request{
		ID: e.ID, Target: e.Target, Action: e.Action, Client: e.Client, Origin: e.Origin,
		Timeout: timeout, BootID: e.BootID,
	}
}

// resume rebuilds an operation's progress from the log, which shows which fence devices were started and their results.
// If all of those devices have finished, resume marks the operation as waiting, and the caller has to start the next
// step.
func (o *op) resume(tries []attempt) {
	o.began, o.bootIDSetAt = tries[0].began, tries[0].earliest()
	if tries[0].Action == "on" && o.req.Action != "on" {
		// This node saw only the final "on" of a reboot, so it does not know when the "off"
		// ran. The target might have booted at any time since that "off", so treat the start
		// of the operation as unknown.
		o.bootIDSetAt -= unknownLag
	}
	for _, t := range tries {
		if l := o.levels; len(l) > 0 && l[0].currentStep() == nil && !l[0].incomplete {
			// The former DC would have ended the operation if it had accepted this level.
			l[0].repeat(o.req.Action)
		}
		o.seekStep(t.Device, t.Action)
		o.levels[0].currentStep().digest = t.Digest
		o.recordRun(t.Node, t.ID, t.overdue)
		o.runCondition, o.runIfNoQuorum = conditionOf(t.IfAbsent, t.IfUnusable), t.IfNoQuorum
		if t.answer != nil {
			o.recordAnswer(*t.answer)
		}
	}
	for _, t := range tries {
		if t.isUndone {
			// This "off" step might have been undone. Restart the level even if the former DC has repeated the step,
			// because the repetition may have failed.
			o.notePowerOn(t.Device)
		}
		if t.predatesGap {
			o.gapEpoch = unknownEpoch // The operation has yet to take the missed quorum into account.
		}
	}
	o.waits = o.runID == ""
}

// expireInheritedOps fails each [inheritedOp] whose requester has not repeated the request within
// inheritedOpTimeout.
func (c *Coordinator) expireInheritedOps(m callContext) {
	for _, id := range slices.Sorted(maps.Keys(c.left)) {
		if l := c.left[id]; l.until <= m.now {
			delete(c.left, id)
			e := failure(l.req, abandonedWhy, m.wall)
			e.Abandoned = true
			c.log.inTransit = append(c.log.inTransit, e)
			m.event(e)
		}
	}
}
