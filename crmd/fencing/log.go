// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// The limits of the log.
const (
	// MaxHistory is the number of operations that a log keeps.
	MaxHistory = 500
	// maxAttempts is the maximum number of [Attempt] records in a log.
	maxAttempts = 1024
)

// The backoff between the cluster's own attempts to fence a node. It doubles after each consecutive failure.
const (
	firstPause = time.Second
	longPause  = time.Minute
)

// The states of an operation in the history.
const (
	StatePending = "pending"
	StateSuccess = "success"
	StateFailed  = "failed"
)

// An Event is one entry of the fencing history.
type Event struct {
	ID, Target, Action, Device, Client, Origin, Delegate, State, Why string
	Completed                                                        time.Time
	// Abandoned is set if the operation failed because its DC left, and not because of a
	// device.
	//
	// Joined is set if the request shares the operation of an earlier request.
	//
	// Back is set on a successful result if the target might be running again. That is possible in two cases. In
	// the first case, the target rebooted and returned before the device answered. In the second case, the DC is
	// resending an old result that the requester has missed.
	Abandoned, Joined, Back bool
	// Cause is the [Cause] of a failure: TimedOut, NoDevice, Withdrawn or none.
	Cause string
	// BootID says which boot of the target is to be fenced. If it is empty, the operation
	// applies to the current boot.
	BootID string
}

// An Attempt is one run of a device on a node.
type Attempt struct {
	ID, Op                       string // the IDs of the run and of its operation
	Node, Device, Target, Action string
	Digest                       string // see [Run]; empty if the order was not seen
	Timeout, Delay               time.Duration
	IfAbsent, IfUnusable         bool // see [Run]
	IfNoQuorum                   bool // see [Run]
	// Lag is an upper bound on how late this node read the DC's command to run the device. The command might have
	// waited in a queue for that long.
	Lag time.Duration
	// Outsider is set if this node did not belong to a quorate partition when the node read the DC's command for
	// this run. [Log.NoteTargetAlive] can clear the flag.
	Outsider bool
}

// An Answer is the result of an [Attempt].
type Answer struct {
	ID, Op string
	OK     bool
	Why    string
	Cause  Cause  // classifies a failure
	CutOff string // the target, if it has to be unfenced after this run

	isLost bool // the node that ran the device was lost, so nothing is known about the device
}

// An attempt is an [Attempt] with its deadline and its answer.
type attempt struct {
	Attempt
	began   time.Duration
	overdue time.Duration // the deadline for the answer
	answer  *Answer
	// isLost is set if the run was recorded as failed because its node left without answering.
	isLost bool
	// doubtUntil is a deadline that is set if a controller leaves the process group while it is running this attempt's
	// fence agent. By the deadline, the controller's node must report the state of the attempt; see [Log.Interrupted].
	// The field is 0 if no report is awaited.
	doubtUntil time.Duration
	// isOutdated is set if the target might have been alive at some time after the device answered.
	isOutdated bool
	// predatesGap is set if other nodes might have formed a quorate partition without this node at some time after the
	// DC ordered the run; see [Log.NoteMissedQuorum].
	predatesGap bool
	// isUndone is set on an "off" action if the same device might later have switched the target on again.
	isUndone bool
}

// earliest returns the earliest time at which the device could have acted.
func (a attempt) earliest() time.Duration { return a.began - a.Lag }

// A backoffKey identifies a backoff by its target and by whether it applies to fencing or unfencing. The two are
// separate so that failures to unfence a node never delay its fencing.
type backoffKey struct {
	target string
	on     bool
}

func backoffKeyOf(action, target string) backoffKey {
	return backoffKey{strings.ToLower(target), action == "on"}
}

// The failureStreak type counts consecutive failed attempts to fence or unfence one target.
type failureStreak struct {
	number int
	until  time.Duration
}

// A Log holds the fencing history and the progress of unfinished operations. Every controller updates its log from
// the group's messages, so that any node can continue the previous DC's work. A log does not depend on the DC
// role; see [Log.Coordinator].
type Log struct {
	history  []Event // oldest first
	heard    []Event
	attempts []attempt
	failures map[backoffKey]failureStreak
	assumed  map[string]bool // the IDs of the operations that Merge closed without a result

	// The following fields are separate from the history because users can clear the history.

	// inTransit holds the results that this node's coordinator has sent and the group has not delivered yet.
	inTransit []Event
	// announcing is like inTransit, but holds the announcements of new operations.
	announcing []Event
	// The field "own" describes the fence agents that this node has started. The field "reported" describes the fence
	// agents that the members have listed in their election votes.
	own, reported []reportedRun
	// openRuns has an entry for each fence agent that might still be running.
	openRuns []openRun
	// endedRuns holds the IDs of the latest runs whose agents have ended. A vote that was sent earlier may still list them.
	endedRuns []string
	// The "results" slice holds the results of the latest operations. If a request is repeated, the DC answers with the
	// stored result instead of fencing again.
	results []Event
	// confirmed holds the lowercase names of the nodes that an administrator has confirmed to be down.
	confirmed []string
	// beforeShutdown holds the IDs of the pending operations that were announced before their target shut down.
	beforeShutdown map[string]bool
	// firstRuns holds the first device run of each target's latest successful fencing.
	firstRuns map[string]attempt
	// epoch is returned by [Log.Epoch].
	epoch int
	// gapEpoch is the epoch that began with the latest call of [Log.NoteMissedQuorum], or 0.
	gapEpoch int
}

// NewLog returns an empty log.
func NewLog() *Log {
	return &Log{failures: map[backoffKey]failureStreak{}, assumed: map[string]bool{}, firstRuns: map[string]attempt{}, epoch: 1}
}

// Began records that the DC has ordered a node to run a fence device.
func (l *Log) Began(now time.Duration, a Attempt) {
	if slices.ContainsFunc(l.attempts, func(b attempt) bool { return b.ID == a.ID }) {
		return
	}
	lasts := a.Delay + a.Timeout + AnswerGrace
	overdue := now + lasts
	l.noteOpenRun(now, openRun{a.ID, a.Device, a.Target, a.Action == "on", lasts, overdue})
	if a.Action == "on" {
		l.own = withoutSuccesses(l.own, a.Target)
	}
	if a.Action != "off" {
		l.notePowerOn(a)
	}
	l.attempts = append(l.attempts, attempt{Attempt: a, began: now, overdue: overdue})
	if over := len(l.attempts) - maxAttempts; over > 0 {
		l.attempts = slices.Delete(l.attempts, 0, over)
	}
}

// Ended records the result of running a fence device.
func (l *Log) Ended(a Answer) {
	l.endOpenRun(a.ID)
	l.reported = endRun(l.reported, a.ID, a.OK)
	for i := range l.attempts {
		if l.attempts[i].ID == a.ID && l.attempts[i].answer == nil {
			l.attempts[i].answer = &a
		}
	}
}

// Outdate marks all device results and confirmations received so far for a target as out of date. Call it
// when the target may be alive again. An empty target means all nodes.
func (l *Log) Outdate(target string) {
	l.reported = withoutSuccesses(l.reported, target)
	l.outdateObserved(target)
}

// outdateObserved is like [Log.Outdate], but does not affect a device run that a member has reported in its election
// vote.
func (l *Log) outdateObserved(target string) {
	l.dropConfirmations(target)
	if target == "" {
		// Unlike the branch below, keep the record of this node's own device runs. The DC uses their boot IDs to detect
		// outdated results.
		l.epoch++
	} else {
		l.own = withoutSuccesses(l.own, target)
	}
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer != nil && (target == "" || strings.EqualFold(a.Target, target)) {
			a.isOutdated = true
		}
	}
}

// OrderedAt returns when the first device run of a fencing operation was ordered. The boolean result is false if this
// node knows of no such run, or if that run is an "on" action.
func (l *Log) OrderedAt(op string) (at time.Duration, known bool) {
	tries := l.attemptsOf(op)
	if len(tries) == 0 || tries[0].Action == "on" {
		return 0, false
	}
	return tries[0].began, true
}

// ActedAfter returns the earliest time at which the last device of a fencing operation can have switched the target off.
// It returns 0 if this node knows of no such device run.
func (l *Log) ActedAfter(op string) time.Duration {
	for _, a := range slices.Backward(l.attemptsOf(op)) {
		if a.Action != "on" {
			return a.began + a.Delay
		}
	}
	return 0
}

// SwitchedOffAt returns the latest time by which all devices of a fencing operation must have
// switched the target off. Call it when the operation's result arrives. For a reboot with
// separate "off" and "on" steps, that time is the start of the first "on" step. For any other
// operation, it is the argument now.
func (l *Log) SwitchedOffAt(now time.Duration, op string) time.Duration {
	for _, a := range l.attemptsOf(op) {
		if a.Action == "on" {
			return a.began
		}
	}
	return now
}

// Lost handles the departure of a node's controller. If a device run on that node has no result yet, Lost marks the run
// as failed.
func (l *Log) Lost(node string) {
	l.dropReports(node)
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer == nil && strings.EqualFold(a.Node, node) {
			a.lose()
		}
	}
}

func lostWhy(node string) string { return node + " was lost while it was running the fence agent" }

// attemptsOf returns the device runs of a fencing operation, in order.
func (l *Log) attemptsOf(op string) []attempt {
	var list []attempt
	for _, a := range l.attempts {
		if a.Op == op {
			list = append(list, a)
		}
	}
	return list
}

// Record stores the state of an operation as announced by the DC, and reports whether that state is new.
func (l *Log) Record(now time.Duration, e Event) bool {
	l.announcing = slices.DeleteFunc(l.announcing, func(sent Event) bool { return sent.ID == e.ID })
	if e.State != StatePending {
		l.inTransit = slices.DeleteFunc(l.inTransit, func(sent Event) bool { return sent.ID == e.ID })
	}
	if !l.put(e) {
		l.Hear([]Event{e})
		return false
	}
	if e.State == StatePending {
		return true
	}
	l.attempts = slices.DeleteFunc(l.attempts, func(a attempt) bool { return a.Op == e.ID && !a.isInDoubt() })
	key := backoffKeyOf(e.Action, e.Target)
	switch {
	case e.State == StateSuccess:
		delete(l.failures, key)
		l.reported = slices.DeleteFunc(l.reported, func(r reportedRun) bool { return r.belongsTo(e.ID) })
		if e.Action != "on" && !e.Back {
			delete(l.failures, backoffKeyOf("on", e.Target))
		}
	case !strings.HasPrefix(e.Client, Controller):
		// Do not count the failure of a client's request. If an administrator tests a device and the test fails,
		// the backoff must not delay the cluster's own first attempt.
	case !e.Abandoned && !e.Joined && !e.Manual() && !e.Withdrawn():
		l.countFailure(now, key)
	}
	return true
}

// put stores an event, replacing any earlier state of the same operation. It reports whether the log has changed.
func (l *Log) put(e Event) bool {
	if _, done := l.resultOf(e.ID); done {
		return false
	}
	if !l.putInHistory(e) {
		return false
	}
	if e.State != StatePending && !e.Abandoned {
		l.results = append(l.results, e)
		l.results = slices.Delete(l.results, 0, max(len(l.results)-MaxHistory, 0))
	}
	return true
}

func (l *Log) putInHistory(e Event) bool {
	for i, h := range l.history {
		if h.ID != e.ID {
			continue
		}
		if h.State == e.State || (h.State != StatePending && !l.assumed[e.ID]) {
			return false
		}
		delete(l.assumed, e.ID)
		l.history[i] = e
		return true
	}
	l.history = append(l.history, e)
	if over := len(l.history) - MaxHistory; over > 0 {
		for _, old := range l.history[:over] {
			delete(l.assumed, old.ID)
		}
		l.history = slices.Delete(l.history, 0, over)
	}
	return true
}

func (l *Log) countFailure(now time.Duration, key backoffKey) {
	f := l.failures[key]
	f.number++
	pause := longPause
	if f.number < 7 {
		pause = min(firstPause<<(f.number-1), longPause)
	}
	f.until = now + pause
	l.failures[key] = f
}

// ResetFailures clears a target's count of failed fencing attempts. Otherwise the old failures would delay a new
// fencing that has a different cause. Call it when the target has left the ring or rejoined the cluster.
func (l *Log) ResetFailures(target string) { delete(l.failures, backoffKeyOf("off", target)) }

// KeepFailuresOf clears the count of failed fencing attempts for every node that is not in the given set. The names in
// the set must be in lower case.
func (l *Log) KeepFailuresOf(targets map[string]bool) {
	maps.DeleteFunc(l.failures, func(key backoffKey, _ failureStreak) bool { return !key.on && !targets[key.target] })
}

// resultOf returns the result of a finished operation. An abandoned operation has no result.
func (l *Log) resultOf(id string) (Event, bool) {
	for _, e := range l.results {
		if e.ID == id {
			return e, true
		}
	}
	return Event{}, false
}

// endOf is like resultOf, but also finds an operation that is marked as abandoned in the history. Such an
// operation counts as ended because its requester regards it as failed. The DC must therefore not execute the
// operation later.
func (l *Log) endOf(id string) (Event, bool) {
	if e, ok := l.resultOf(id); ok {
		return e, true
	}
	if at := slices.IndexFunc(l.history, func(e Event) bool { return e.ID == id && e.State != StatePending }); at >= 0 {
		return l.history[at], true
	}
	return Event{}, false
}

// Overrules reports whether e is the success of an operation that this log shows as failed. The two sides of a
// partition can end the same operation differently.
func (l *Log) Overrules(e Event) bool {
	known, ended := l.endOf(e.ID)
	return ended && known.State == StateFailed && e.State == StateSuccess
}

// HasResult reports whether an operation is known to have succeeded or failed.
func (l *Log) HasResult(op string) bool {
	_, ended := l.resultOf(op)
	return ended
}

// pendingOps returns the pending operations, oldest first.
func (l *Log) pendingOps() []Event {
	var list []Event
	for _, e := range l.history {
		if e.State == StatePending {
			list = append(list, e)
		}
	}
	return list
}

// abandonedOps lists the operations that [Log.Merge] closed without knowing their result, oldest
// first.
func (l *Log) abandonedOps() []Event {
	return slices.DeleteFunc(slices.Clone(l.history), func(e Event) bool { return !l.assumed[e.ID] })
}

// Merge adds the DC's history to the log. The DC decides which operations are in progress.
// If this node has a pending operation that the DC does not know, that operation belonged
// to another DC. Merge closes it as abandoned.
func (l *Log) Merge(wall time.Time, history []Event) {
	known := map[string]bool{}
	for _, e := range history {
		known[e.ID] = true
		l.put(e)
	}
	for i := range l.history {
		if e := &l.history[i]; e.State == StatePending && !known[e.ID] {
			l.assumed[e.ID] = true
			e.State, e.Why, e.Abandoned, e.Completed = StateFailed, abandonedWhy, true, wall
		}
	}
}

const abandonedWhy = "the DC that was responsible for the operation has left"

// History returns a target's fencing operations, newest first. The targets "" and "*" match all nodes.
func (l *Log) History(target string) []Event {
	var list []Event
	for _, e := range slices.Backward(l.history) {
		if matchesTarget(e, target) {
			list = append(list, e)
		}
	}
	return list
}

// Announced returns the history of all nodes, like [Log.History]. It adds the operations that this DC has announced,
// but whose announcements the process group has not delivered yet. The DC must use this list when it sends its history
// to the members. The members receive the announcements before the history. If the history lacked an announced
// operation, [Log.Merge] would close that operation as abandoned.
func (l *Log) Announced() []Event { return slices.Concat(l.announcing, l.History("")) }

// Clear deletes a target's finished fencing operations from the history.
func (l *Log) Clear(target string) {
	l.heard = slices.DeleteFunc(l.heard, func(e Event) bool { return matchesTarget(e, target) })
	l.history = slices.DeleteFunc(l.history, func(e Event) bool {
		if e.State == StatePending || !matchesTarget(e, target) {
			return false
		}
		delete(l.assumed, e.ID)
		return true
	})
}

func matchesTarget(e Event, target string) bool {
	return target == "" || target == "*" || strings.EqualFold(target, e.Target)
}

// Pause returns how long the cluster has to wait before it repeats an action against a target, and the number of
// consecutive failures.
func (l *Log) Pause(now time.Duration, action, target string) (wait time.Duration, failed int) {
	f := l.failures[backoffKeyOf(action, target)]
	return max(f.until-now, 0), f.number
}
