// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// A fence agent keeps running when its node loses contact with the DC, so only that node knows the outcome. When a node
// votes in an election, the vote therefore lists each run of a fence agent on that node. The new DC waits for the
// results of the listed runs instead of fencing their targets again. A node lists a successful run only until the run's
// timeout expires. The DC can therefore treat a listed success like an answer that has just arrived from the agent.

// A RunReport is a node's statement about one of its own device runs.
type RunReport struct {
	ID, Op                 string // the IDs of the run and of its operation
	Device, Target, Action string
	// Client, Origin and Requested describe the request that led to this run: the client's name, the requester's
	// node, and the requested action. The fields are empty if the DC started the device before announcing the
	// operation.
	Client, Origin, Requested string
	// BootID is the boot ID that the reporting node knew for the target when the DC ordered the run. The node leaves
	// BootID empty if the target might since have rebooted and started resources. A report with an empty BootID can
	// show that the device is still running, but can never prove that the target is fenced.
	BootID    string
	Left      time.Duration // the time until the run's timeout
	Succeeded bool
}

// A reportedRun is a [RunReport] together with its node and the time at which it expires.
type reportedRun struct {
	RunReport
	node     string
	until    time.Duration
	recalled string // why the DC has recalled this node's own run, or ""
}

// BeginOwn records that this node has accepted a command to run a fence device. See [RunReport] for the boot ID.
func (l *Log) BeginOwn(now time.Duration, a Attempt, bootID string) {
	r := RunReport{ID: a.ID, Op: a.Op, Device: a.Device, Target: a.Target, Action: a.Action, BootID: bootID}
	for _, e := range l.pendingOps() {
		if e.ID == a.Op {
			r.Client, r.Origin, r.Requested = e.Client, e.Origin, e.Action
		}
	}
	l.own = slices.DeleteFunc(l.own, func(r reportedRun) bool { return r.until <= now })
	l.own = append(l.own, reportedRun{RunReport: r, until: now + a.Delay + a.Timeout})
}

// EndOwn records the result of one of this node's runs.
func (l *Log) EndOwn(id string, ok bool) { l.own = endRun(l.own, id, ok) }

// ForgetOwn stops reporting the finished runs of an operation. Call it when a partition with quorum has received
// the operation's result.
func (l *Log) ForgetOwn(op string) {
	l.own = slices.DeleteFunc(l.own, func(r reportedRun) bool { return r.Succeeded && r.belongsTo(op) })
}

// OwnRuns lists the device runs that this node has to report in an election. These are the runs in progress, and the
// recent successful runs whose results a DC may have missed.
func (l *Log) OwnRuns(now time.Duration) []RunReport {
	var list []RunReport
	for _, r := range l.own {
		if r.Left = r.until - now; r.Left > 0 {
			list = append(list, r.RunReport)
		}
	}
	return list
}

// belongsTo reports whether op is the ID of the run's operation. The run's own ID also matches, because
// [Coordinator.adoptReported] may use it as the ID of a new operation.
func (r RunReport) belongsTo(op string) bool { return op == r.Op || op == r.ID }

// endRun records the result of the run with the given ID. It marks a successful run as such, and removes a failed run
// from the list.
func endRun(runs []reportedRun, id string, ok bool) []reportedRun {
	for i := range runs {
		runs[i].Succeeded = runs[i].Succeeded || ok && runs[i].ID == id
	}
	return slices.DeleteFunc(runs, func(r reportedRun) bool { return r.ID == id && !r.Succeeded })
}

// withoutSuccesses removes the successful runs against a target. An empty target means all nodes.
func withoutSuccesses(runs []reportedRun, target string) []reportedRun {
	return slices.DeleteFunc(runs, func(r reportedRun) bool { return r.Succeeded && (target == "" || strings.EqualFold(r.Target, target)) })
}

// Interrupted records that a node's controller has left the process group while the node is still in the ring. The
// controller might return, so a device run on that node does not count as failed yet, although its result is missing.
// By the given deadline, the node must either send the result or list the run in an election vote. Otherwise the run
// fails.
func (l *Log) Interrupted(node string, until time.Duration) {
	l.dropReports(node)
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer == nil && !a.isInDoubt() && strings.EqualFold(a.Node, node) {
			a.doubtUntil = until
		}
	}
}

func (l *Log) dropReports(node string) {
	l.reported = slices.DeleteFunc(l.reported, func(r reportedRun) bool { return strings.EqualFold(r.node, node) })
}

// Reported records each [RunReport] in a node's election vote. If the node's controller has just returned from an
// absence, the vote also decides the state of each run whose result the node has not sent. Each such run either counts
// as valid again or is marked as failed; see [Log.Interrupted].
func (l *Log) Reported(now time.Duration, node string, runs []RunReport) {
	l.dropReports(node)
	for _, r := range runs {
		if r.BootID != "" {
			l.reported = append(l.reported, reportedRun{RunReport: r, node: node, until: now + r.Left + AnswerGrace})
		}
	}
	for i := range l.attempts {
		a := &l.attempts[i]
		if !strings.EqualFold(a.Node, node) || a.answer != nil && !a.isLost {
			continue
		}
		at := slices.IndexFunc(runs, func(r RunReport) bool { return r.ID == a.ID })
		isLatest := !slices.ContainsFunc(l.attempts[i+1:], func(b attempt) bool { return b.Op == a.Op })
		switch {
		case at >= 0 && runs[at].BootID != "" && isLatest:
			a.restore(runs[at])
		case !a.isInDoubt():
		case at >= 0 && !runs[at].Succeeded && now < a.doubtUntil:
			a.restore(runs[at])
		default:
			a.lose()
		}
	}
}

// isInDoubt reports whether the attempt has no result yet, and the controller that ran it has left but might return;
// see [Log.Interrupted].
func (a attempt) isInDoubt() bool { return a.answer == nil && a.doubtUntil > 0 }

// The lose method marks an attempt as failed because its node can no longer send the result.
func (a *attempt) lose() {
	a.answer, a.isLost = &Answer{ID: a.ID, Op: a.Op, Why: lostWhy(a.Node), isLost: true}, true
}

// The restore method sets the state of a device run from the report of the node that ran the device. The report
// overrides anything that the log had assumed about the run, such as a failure.
func (a *attempt) restore(r RunReport) {
	a.answer, a.isLost, a.isOutdated, a.doubtUntil = nil, false, false, 0
	if r.Succeeded {
		a.answer = &Answer{ID: a.ID, Op: a.Op, OK: true}
	}
}

// currentRun returns the attempt whose result operation o is waiting for. It returns the zero value if the log has no
// such attempt.
func (c *Coordinator) currentRun(o *op) attempt {
	if at := slices.IndexFunc(c.log.attempts, func(a attempt) bool { return a.ID == o.runID }); at >= 0 {
		return c.log.attempts[at]
	}
	return attempt{}
}

// Reconcile processes each [RunReport] that the nodes sent in an election. Call it instead of [Coordinator.Adopt] if
// this node was already the DC before the election. Both methods take the same arguments.
func (c *Coordinator) Reconcile(
	now time.Duration, wall time.Time, levels func(action, target string) [][]Device, timeout time.Duration, runners []Runner,
) Output {
	var out Output
	m := callContext{now, wall, runners, &out}
	for _, r := range c.log.OpenRuns(now) {
		if r.Action == "on" { // The agent may have been started in another partition.
			c.notePowerOn(Run{Device: Device{ID: r.Device}, Target: r.Target})
		}
	}
	for _, o := range c.sortedOps() {
		if a := c.currentRun(o).answer; a != nil {
			c.answer(m, o, *a)
		}
	}
	c.adoptReported(m, levels, timeout)
	return out
}

// adoptReported makes the coordinator wait for each device run that a node has reported in its election vote. It
// skips a run if one of the coordinator's operations is already waiting for that run. The reporting node does not
// have to be in the list of runners, because its vote can arrive before the node appears in the quorum view.
//
// The method adopts a run even if this coordinator is already fencing the same target. This coordinator might have
// ordered its own device run without quorum. In that case, only the reported run can prove that the target is
// down.
func (c *Coordinator) adoptReported(m callContext, levels func(action, target string) [][]Device, timeout time.Duration) {
	for _, r := range c.log.reported {
		if !c.mayAdopt(r.RunReport) {
			continue
		}
		req := Request{
			ID: r.Op, Target: r.Target, Action: r.Requested, Client: r.Client, Origin: r.Origin,
			Timeout: timeout, BootID: r.BootID,
		}
		if !c.log.awaitsResult(r.Op) || c.findRequest(r.Op) != nil {
			// The run's original operation is not waiting for this run: the operation has either ended or moved
			// on. Create a new operation for the run.
			req.ID = r.ID
		}
		if !c.log.awaitsResult(req.ID) || r.Succeeded && (m.hasRunner(r.Target) || c.log.hasSuccessInTransit(r.Op)) {
			continue
		}
		run := attempt{
			ID: r.ID, Node: r.node, Device: r.Device, Action: r.Action, Lag: unknownLag,
			began: m.now, overdue: r.until,
		}
		if r.Succeeded {
			run.answer = &Answer{ID: r.ID, OK: true}
		}
		c.awaitRun(m, req, run, levels)
	}
}

// mayAdopt reports whether the coordinator may take over a device run that a node has reported. It returns false
// if an operation in progress already covers the run, or if an operation is switching the run's target on.
func (c *Coordinator) mayAdopt(r RunReport) bool {
	return c.findRequest(r.ID) == nil && !slices.ContainsFunc(c.sortedOps(), func(o *op) bool {
		return o.runID == r.ID || o.req.Action == "on" && strings.EqualFold(o.req.Target, r.Target)
	})
}

// awaitsResult reports whether the log would still accept a result for an operation. That is the case as long as
// the operation has no final result.
func (l *Log) awaitsResult(op string) bool {
	_, ended := l.endOf(op)
	return (!ended || l.assumed[op]) && !l.isInTransit(op)
}

// isInTransit reports whether this DC has sent a result that the group has not delivered yet.
func (l *Log) isInTransit(op string) bool {
	return slices.ContainsFunc(l.inTransit, func(e Event) bool { return e.ID == op })
}

func (l *Log) hasSuccessInTransit(op string) bool {
	return slices.ContainsFunc(l.inTransit, func(e Event) bool { return e.ID == op && e.State == StateSuccess })
}
