// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"time"
)

// inheritedOpTimeout is how long a new DC keeps a fencing operation open that the former DC accepted but did not
// start. The requester can repeat the request during that time.
const inheritedOpTimeout = 5 * time.Second

// unknownLag is subtracted from the start time of a fence device run if the real start time is unknown. The run
// then appears to be older than any boot of the target. As a result, only a matching boot ID can prove that the
// target has not rebooted after the run began.
const unknownLag = 100 * 365 * 24 * time.Hour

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
		req := requestOf(e, timeout)
		if !req.isFromCluster() && req.Origin != "" && !m.hasRunner(req.Origin) {
			req.dropped = clientLeftWhy
		}
		if req.isFromCluster() && !req.isForOutage() && req.Action != "on" {
			req.planDeadline = now + maxPlanWait
		}
		if e.Joined {
			req.joinedAt = now
		}
		if o := c.findEquivalent(m, req); o != nil {
			// The reason for this request was known only to the former DC. The request shares operation o, so it
			// takes over the conditions under which o is withdrawn. If these conditions withdraw the request
			// wrongly, the next scheduler run requests the fencing again.
			req.IfAbsent = req.isFromCluster() && !req.isForOutage() && o.longestCondition() != always
			req.IfNoQuorum = req.isFromCluster() && !req.isForOutage() && o.endsWithQuorum()
			o.join(m, req)
			continue
		}
		tries := c.log.attemptsOf(e.ID)
		if len(tries) == 0 || tries[len(tries)-1].overdue <= now {
			c.left[e.ID] = inheritedOp{req, now + inheritedOpTimeout}
			continue
		}
		req.IfAbsent, req.IfNoQuorum = tries[0].IfAbsent, tries[0].IfNoQuorum
		c.begin(m, req, levels(e.Action, e.Target)).resume(tries)
	}
	c.resumeWaiting(m) // This may finish an operation, so it must come after all requests have been adopted.
	for _, e := range c.log.abandonedOps() {
		c.awaitAbandoned(m, e, levels, timeout)
	}
	c.adoptReported(m, levels, timeout)
	return out
}

// awaitAbandoned waits for the last known device run of an abandoned operation. An operation is abandoned if the
// DC that was executing it steps down because two partitions merge. This method covers the runs that adoptReported
// does not handle, namely those that no node has reported with a boot ID. It skips operations that a client
// requested, because clients repeat their requests.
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

// awaitRun takes over a fencing operation for which another DC has already started a device. It waits for that
// device's result, so that the target is not fenced twice. If the device fails, no other device is tried unless a new
// request for the same fencing has arrived meanwhile. If the device has already succeeded, that result is used,
// unless the target may have been alive after the success.
//
// The method does nothing unless three conditions hold. The device is the only one in its fencing level. The target is
// known not to have rebooted. The device powers off or resets the target; cutting off storage is not enough, because
// the other DC may have restored the access.
func (c *Coordinator) awaitRun(m callContext, req Request, run attempt, levels func(action, target string) [][]Device) {
	if req.Action == "on" || run.Action != req.Action || m.now >= run.overdue {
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
	clear(first.tried) // Allow a retry on the same node, which may have refused to obey the former DC.
}

func requestOf(e Event, timeout time.Duration) Request {
	return Request{
		ID: e.ID, Target: e.Target, Action: e.Action, Client: e.Client, Origin: e.Origin,
		Timeout: timeout, BootID: e.BootID,
	}
}

// resume rebuilds an operation's progress from the logged device runs and their results. If no
// device is still running, the operation waits for the caller to advance it.
func (o *op) resume(tries []attempt) {
	o.began, o.bootIDSetAt = tries[0].began, tries[0].earliest()
	if tries[0].Action == "on" && o.req.Action != "on" {
		// This node saw only the final "on" of a reboot, and missed the "off". The target might have booted after
		// that "off".
		o.bootIDSetAt -= unknownLag
	}
	for _, t := range tries {
		o.seekStep(t.Device, t.Action)
		o.recordRun(t.Node, t.ID, t.overdue)
		o.runCondition, o.runIfNoQuorum = conditionOf(t.IfAbsent, t.IfUnusable), t.IfNoQuorum
		if t.answer != nil {
			o.recordAnswer(*t.answer)
		}
	}
	for _, t := range tries {
		if t.isUndone { // Even if the former DC has repeated the run, because that repetition may have failed.
			o.notePowerOn(t.Device)
		}
	}
	o.waits = o.runID == ""
}

// expireInheritedOps fails the operations of a former DC that were not requested again in time.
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
