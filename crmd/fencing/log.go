// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
	"time"
)

// Bounds of the log.
const (
	// MaxHistory is how many operations a log remembers.
	MaxHistory = 500
	// maxAttempts is how many runs of devices it remembers beside them.
	maxAttempts = 1024
)

// Back-off between attempts of the cluster itself: doubled after each failure in
// a row.
const (
	firstPause = time.Second
	longPause  = time.Minute
)

// States of an operation in the history.
const (
	StatePending = "pending"
	StateSuccess = "success"
	StateFailed  = "failed"
)

// An Event is one line of the history.
type Event struct {
	ID, Target, Action, Device, Client, Origin, Delegate, State, Why string
	Completed                                                        time.Time
	// Abandoned is a failure that says nothing of the devices: the DC that was to
	// carry the operation out left before it did. Joined is set for a request that
	// shares the operation of an earlier one. Back is a success whose target has
	// booted and come back before the device answered: it is not down.
	Abandoned, Joined, Back bool
	// Cause is the [Cause] of a failure: TimedOut, NoDevice, Withdrawn or none.
	Cause string
	// BootID identifies the incarnation of the target that the operation is about. If it is empty, the operation
	// is about whichever incarnation is current.
	BootID string
}

// An Attempt is a node's run of a device.
type Attempt struct {
	ID, Op                       string // of the run, and of the operation that it is part of
	Node, Device, Target, Action string
	Timeout, Delay               time.Duration
	IfAbsent, IfUnusable         bool // see [Run]
}

// An Answer is what became of an attempt.
type Answer struct {
	ID, Op string
	OK     bool
	Why    string
	Cause  Cause  // of a failure
	CutOff string // the target, where it has to be let in again after this run
}

// attempt is an Attempt with what is known of its end.
type attempt struct {
	Attempt
	began   time.Duration
	overdue time.Duration // when nobody waits for its answer any more
	answer  *Answer
	// outdated is set if the target may have been alive since the answer.
	outdated bool
}

// A goal is to fence a target or to let it in. Failures to let it in must not hold its
// fencing back.
type goal struct {
	target string
	on     bool
}

func goalOf(action, target string) goal { return goal{strings.ToLower(target), action == "on"} }

// failures are those of a goal in a row.
type failures struct {
	number int
	until  time.Duration
}

// A Log is what each node knows of the cluster's fencing: the history, and how
// far the operations under way have come. Every node's controller feeds it with
// what the group's messages say, so that whoever becomes the DC can go on where
// the last one stopped. It knows no office: see [Log.Coordinator].
type Log struct {
	history  []Event // oldest first
	heard    []Event
	attempts []attempt
	failures map[goal]failures
	assumed  map[string]bool // ids of operations that ended for want of news

	// The following fields are separate from the history because users can clear the history.

	// inTransit holds the results that this node's coordinator has sent and the group has not delivered yet.
	inTransit []Event
	// results holds the latest results, so that a repeated request is answered and not executed again.
	results []Event
}

// NewLog returns an empty log.
func NewLog() *Log {
	return &Log{failures: map[goal]failures{}, assumed: map[string]bool{}}
}

// Began notes that a node was asked to run a device.
func (l *Log) Began(now time.Duration, a Attempt) {
	if slices.ContainsFunc(l.attempts, func(b attempt) bool { return b.ID == a.ID }) {
		return
	}
	l.attempts = append(l.attempts, attempt{Attempt: a, began: now, overdue: now + a.Delay + a.Timeout + slack})
	if over := len(l.attempts) - maxAttempts; over > 0 {
		l.attempts = slices.Delete(l.attempts, 0, over)
	}
}

// Ended notes the answer of a run.
func (l *Log) Ended(a Answer) {
	for i := range l.attempts {
		if l.attempts[i].ID == a.ID && l.attempts[i].answer == nil {
			l.attempts[i].answer = &a
		}
	}
}

// Outdate notes that a target ("" means any node) may be alive now, whatever devices have answered so far.
func (l *Log) Outdate(target string) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer != nil && (target == "" || strings.EqualFold(a.Target, target)) {
			a.outdated = true
		}
	}
}

// OrderedAt returns the time at which a device was first ordered to take the target of an unfinished operation
// down. It reports false if this node has not seen such an order.
func (l *Log) OrderedAt(op string) (at time.Duration, known bool) {
	tries := l.tries(op)
	if len(tries) == 0 || tries[0].Action == "on" {
		return 0, false
	}
	return tries[0].began, true
}

// Lost notes that a node's controller is gone, and with it the answers of the
// devices that it ran.
func (l *Log) Lost(node string) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer == nil && strings.EqualFold(a.Node, node) {
			a.answer = &Answer{ID: a.ID, Op: a.Op, Why: lostWhy(a.Node)}
		}
	}
}

func lostWhy(node string) string { return node + " was lost while it ran the device" }

// tries lists the runs of an operation in order.
func (l *Log) tries(op string) []attempt {
	var list []attempt
	for _, a := range l.attempts {
		if a.Op == op {
			list = append(list, a)
		}
	}
	return list
}

// Record takes in what the DC says of an operation, and reports whether that was
// news.
func (l *Log) Record(now time.Duration, e Event) bool {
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
	l.attempts = slices.DeleteFunc(l.attempts, func(a attempt) bool { return a.Op == e.ID })
	key := goalOf(e.Action, e.Target)
	switch {
	case e.State == StateSuccess:
		delete(l.failures, key)
		if e.Action != "on" && !e.Back {
			delete(l.failures, goalOf("on", e.Target))
		}
	case !e.Abandoned && !e.Joined && !e.Manual() && !e.Withdrawn():
		l.failed(now, key)
	}
	return true
}

// put stores an event in place of an earlier state of the same operation.
func (l *Log) put(e Event) bool {
	if _, done := l.ended(e.ID); done {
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

func (l *Log) failed(now time.Duration, key goal) {
	f := l.failures[key]
	f.number++
	pause := longPause
	if f.number < 7 {
		pause = min(firstPause<<(f.number-1), longPause)
	}
	f.until = now + pause
	l.failures[key] = f
}

// ResetFailures forgets the failed attempts to fence a target. It is for a target that has returned: the next
// time it is lost, it gets the full number of attempts.
func (l *Log) ResetFailures(target string) { delete(l.failures, goalOf("off", target)) }

// ended returns the end of an operation that somebody carried out.
func (l *Log) ended(id string) (Event, bool) {
	for _, e := range l.results {
		if e.ID == id {
			return e, true
		}
	}
	return Event{}, false
}

// open lists the operations without an end, the oldest first.
func (l *Log) open() []Event {
	var list []Event
	for _, e := range l.history {
		if e.State == StatePending {
			list = append(list, e)
		}
	}
	return list
}

// abandoned lists the operations that [Log.Merge] has closed and whose result is unknown, the oldest first.
func (l *Log) abandoned() []Event {
	return slices.DeleteFunc(slices.Clone(l.history), func(e Event) bool { return !l.assumed[e.ID] })
}

// Merge takes in the history of the DC, which is the word on what is under way:
// what this node alone holds to be pending was left by another DC.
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

const abandonedWhy = "the DC that was to carry it out left"

// History lists the operations against a target ("" and "*" are all), newest
// first.
func (l *Log) History(target string) []Event {
	var list []Event
	for _, e := range slices.Backward(l.history) {
		if about(e, target) {
			list = append(list, e)
		}
	}
	return list
}

// Clear forgets the finished operations against a target.
func (l *Log) Clear(target string) {
	l.heard = slices.DeleteFunc(l.heard, func(e Event) bool { return about(e, target) })
	l.history = slices.DeleteFunc(l.history, func(e Event) bool {
		if e.State == StatePending || !about(e, target) {
			return false
		}
		delete(l.assumed, e.ID)
		return true
	})
}

func about(e Event, target string) bool {
	return target == "" || target == "*" || strings.EqualFold(target, e.Target)
}

// Fenced reports whether one of the latest results is a successful fencing of the target.
//
// Deprecated: The result may be about an earlier boot of the target, so it must not replace a fencing.
func (l *Log) Fenced(target string) bool {
	return slices.ContainsFunc(l.results, func(e Event) bool {
		return e.State == StateSuccess && e.Action != "on" && !e.Back && strings.EqualFold(e.Target, target)
	})
}

// Pause returns how long the cluster itself is to wait before it tries an action
// again, and how often in a row that failed.
func (l *Log) Pause(now time.Duration, action, target string) (wait time.Duration, failed int) {
	f := l.failures[goalOf(action, target)]
	return max(f.until-now, 0), f.number
}
