// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// MaxHistory is the number of operations that a log keeps.
const MaxHistory = 500

// The backoff between the cluster's own attempts to fence a node. It doubles after each consecutive failure.
const (
	firstPause = time.Second
	longPause  = time.Minute
)

// A Log holds the fencing history and the jobs in progress. Every controller builds one from the group's messages.
type Log struct {
	history []Event // in the order of [Log.History]
	jobs    []Status
	// switchOns holds, by operation, the "on" actions that may still be running, even if their node is lost.
	switchOns map[string]switchOn
	failures  map[backoffKey]failureStreak
}

type switchOn struct {
	target string
	until  time.Duration
}

// A backoffKey keeps the failures to unfence a node from delaying its fencing.
type backoffKey struct {
	target string
	on     bool
}

func backoffKeyOf(action, target string) backoffKey {
	return backoffKey{strings.ToLower(target), action == "on"}
}

type failureStreak struct {
	number int
	until  time.Duration
}

// NewLog returns an empty log.
func NewLog() *Log {
	return &Log{switchOns: map[string]switchOn{}, failures: map[backoffKey]failureStreak{}}
}

// Record stores the state of an operation as it is announced, and reports whether that state is new.
func (l *Log) Record(now time.Duration, e Event) bool {
	if e.State == StateSuccess {
		l.jobs = slices.DeleteFunc(l.jobs, func(s Status) bool { return s.Job.ID == e.ID && !e.Joined })
		delete(l.switchOns, e.ID)
	}
	if !l.Merge([]Event{e}) {
		return false
	}
	switch key := backoffKeyOf(e.Action, e.Target); {
	case e.State == StateSuccess:
		delete(l.failures, key)
		delete(l.failures, backoffKeyOf("on", e.Target))
	case e.State == StateFailed && strings.HasPrefix(e.Client, Controller) && !e.Abandoned && !e.Joined && !e.Withdrawn():
		// The failure of an administrator's test must not delay the cluster's own first attempt.
		n := l.failures[key].number
		l.failures[key] = failureStreak{n + 1, now + min(firstPause<<min(n, 6), longPause)}
	}
	return true
}

// Merge adds the records of another node's history, and reports whether any was new.
func (l *Log) Merge(events []Event) (isNews bool) {
	for _, e := range events {
		switch at := slices.IndexFunc(l.history, func(h Event) bool { return h.ID == e.ID }); {
		case at < 0:
			l.history, isNews = slices.Insert(l.history, 0, e), true
		case compareRecords(e, l.history[at]) > 0:
			isNews = isNews || e.State != l.history[at].State
			l.history[at] = e
		}
	}
	slices.SortStableFunc(l.history, func(a, b Event) int {
		if isPending := a.State == StatePending; isPending != (b.State == StatePending) {
			if isPending {
				return -1
			}
			return 1
		}
		return b.Completed.Compare(a.Completed)
	})
	l.history = l.history[:min(len(l.history), MaxHistory)]
	return isNews
}

// KnowsMore reports whether this log has a record that the given history lacks.
func (l *Log) KnowsMore(than []Event) bool {
	return slices.ContainsFunc(l.history, func(e Event) bool {
		isCovered := func(o Event) bool { return o.ID == e.ID && compareRecords(o, e) >= 0 }
		return !slices.ContainsFunc(than, isCovered)
	})
}

// History returns the operations against a target. Pending ones come first, followed by the others, newest first. The
// targets "" and "*" match all nodes.
func (l *Log) History(target string) []Event {
	return slices.DeleteFunc(slices.Clone(l.history), func(e Event) bool { return !matchesTarget(e, target) })
}

// Pending returns the unfinished operations.
func (l *Log) Pending() []Event {
	end := slices.IndexFunc(l.history, func(e Event) bool { return e.State != StatePending })
	if end < 0 {
		end = len(l.history)
	}
	return l.history[:end:end]
}

// Result returns the result of a finished operation.
func (l *Log) Result(id string) (Event, bool) {
	if at := slices.IndexFunc(l.history, func(e Event) bool { return e.ID == id && e.State != StatePending }); at >= 0 {
		return l.history[at], true
	}
	return Event{}, false
}

// Clear deletes a target's finished operations from the history.
func (l *Log) Clear(target string) {
	l.history = slices.DeleteFunc(l.history, func(e Event) bool { return e.State != StatePending && matchesTarget(e, target) })
}

func matchesTarget(e Event, target string) bool {
	return target == "" || target == "*" || strings.EqualFold(target, e.Target)
}

// IsPending reports whether any operation against a target is unfinished.
func (l *Log) IsPending(target string) bool {
	return slices.ContainsFunc(l.Pending(), func(e Event) bool { return matchesTarget(e, target) })
}

// TakesDown reports whether an operation to switch off or reboot a target is unfinished.
func (l *Log) TakesDown(target string) bool {
	return slices.ContainsFunc(l.Pending(), func(e Event) bool { return e.Action != "on" && strings.EqualFold(e.Target, target) })
}

// Note records a runner's announcement.
func (l *Log) Note(now time.Duration, s Status) {
	l.jobs = slices.DeleteFunc(l.jobs, func(o Status) bool { return o.Job.ID == s.Job.ID && o.Job.Runner == s.Job.Runner })
	maps.DeleteFunc(l.switchOns, func(id string, on switchOn) bool { return id == s.Job.ID || on.until <= now })
	if s.Phase != Failed {
		l.jobs = append(l.jobs, s)
	}
	if s.Phase == Running && s.Job.Action == "on" {
		l.switchOns[s.Job.ID] = switchOn{s.Job.Target, now + s.Job.Timeout}
	}
}

// Jobs returns the jobs of the group's members. The caller must not modify the slice.
func (l *Log) Jobs() []Status { return l.jobs }

// ForgetJobs is called at each change of the group, after which the runners announce their jobs again.
func (l *Log) ForgetJobs() { l.jobs = nil }

// SwitchedOnBy returns the time by which all "on" actions against a target have ended, or 0.
func (l *Log) SwitchedOnBy(target string) (at time.Duration) {
	for _, on := range l.switchOns {
		if strings.EqualFold(on.target, target) {
			at = max(at, on.until)
		}
	}
	return at
}

// Pause returns how long the cluster has to wait before it repeats an action against a target, and the number of
// consecutive failures.
func (l *Log) Pause(now time.Duration, action, target string) (wait time.Duration, failed int) {
	f := l.failures[backoffKeyOf(action, target)]
	return max(f.until-now, 0), f.number
}

// ResetFailures keeps old failures from delaying a new fencing. Call it when the target has left the ring or has rejoined.
func (l *Log) ResetFailures(target string) { delete(l.failures, backoffKeyOf("off", target)) }

// KeepFailuresOf does the same for every node that is not in the given set of lowercase names.
func (l *Log) KeepFailuresOf(targets map[string]bool) {
	maps.DeleteFunc(l.failures, func(key backoffKey, _ failureStreak) bool { return !key.on && !targets[key.target] })
}

// SwitchOns returns, by target, how much longer an "on" action of a lost runner may be running.
func (l *Log) SwitchOns(now time.Duration) map[string]time.Duration {
	left := map[string]time.Duration{}
	for _, on := range l.switchOns {
		if !slices.ContainsFunc(l.jobs, func(s Status) bool { return s.Job.Target == on.target }) && on.until > now {
			left[on.target] = max(left[on.target], on.until-now)
		}
	}
	return left
}

// MergeSwitchOns adds the result of another node's [Log.SwitchOns].
func (l *Log) MergeSwitchOns(now time.Duration, left map[string]time.Duration) {
	for target, d := range left {
		l.switchOns[target] = switchOn{target, max(l.switchOns[target].until, now+d)}
	}
}
