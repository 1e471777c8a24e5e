// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// An operation that ends with the executor, which died or was restarted, has no
// result: nobody knows what it did. Taken for a failure, a stop would have the node
// fenced, and a start would ban the resource from it. So the operation runs again: to
// start what runs and to stop what is stopped does no harm.

// maxRepeats is how often in a row that happens to one operation before it counts as
// failed: it may be what ends the executor.
const maxRepeats = 2

// A repeat is an operation that runs again. The executor remembers what it was asked
// and runs nothing twice under one key, so it runs under another one.
type repeat struct {
	key   string // the operation's own
	times int
}

// repeats runs an operation again whose result was lost. It reports whether it does.
func (l *machine) repeats(res lrmd.Result) bool {
	op, r := res.Op, l.repeated[res.Op.UserData]
	if r.key == "" {
		r.key = op.UserData
	}
	// A probe that timed out has found out nothing, so it gets a second try.
	unknown := res.Lost || op.Action == "monitor" && res.Status == lrmd.StatusTimeout && r.times == 0
	if !unknown || op.Interval > 0 || r.times >= maxRepeats || l.leaving || !l.mayRepeat(op, r.key) {
		return false
	}
	delete(l.repeated, op.UserData)
	r.times++
	l.Log(step.Warn, "the outcome of an operation is unknown: running it again", "why", res.ExitReason,
		"resource", op.Resource, "action", op.Action, "key", r.key)
	op.UserData = r.key
	l.begin(op)
	key, _ := graph.ParseKey(r.key)
	op.UserData = graph.Key{ActionID: -1, TransitionID: -1, TargetRC: key.TargetRC, UUID: l.Cfg.NewID()}.String()
	l.repeated[op.UserData] = r
	l.execute(op)
	return true
}

// mayRepeat reports whether an operation is still right: nothing else was asked of the
// resource since. A controller that has just begun does not know what was, nor what
// the others have started; it may stop things and look.
func (l *machine) mayRepeat(op lrmd.Op, key string) bool {
	switch last := l.asked[op.Resource]; {
	case last == "":
		return op.Action == "stop" || op.Action == "monitor"
	case last != key, l.lacksQuorum() && (op.Action == "start" || op.Action == "promote"):
		return false
	}
	return slices.Contains([]string{"start", "stop", "monitor", "promote", "demote"}, op.Action)
}

// original gives a result the key that its operation had at first.
func (l *machine) original(res lrmd.Result) lrmd.Result {
	if r, repeated := l.repeated[res.Op.UserData]; repeated {
		delete(l.repeated, res.Op.UserData)
		res.Op.UserData = r.key
	}
	return res
}

// takeLost parts the operations that the end of the executor cut short from what it
// knows otherwise. What it was not heard to have taken is asked for again by the shell,
// and reported then.
func (l *machine) takeLost(snap lrmd.Snapshot) (kept lrmd.Snapshot, lost []lrmd.Result) {
	kept = snap
	kept.Results = nil
	for _, r := range sortedResults(snap) {
		_, waited := l.accepted[r.Op.UserData]
		_, handed := l.handed[r.Op.UserData]
		_, again := l.repeated[r.Op.UserData]
		switch {
		case r.Lost && handed:
		case again && waited:
			// The DC waits for the original key, which only LRMResult restores.
			lost = append(lost, r)
		case r.Lost && (waited || !l.ready && l.mayRepeat(r.Op, r.Op.UserData)):
			lost = append(lost, r)
		default:
			kept.Results = append(kept.Results, r)
		}
	}
	return kept, lost
}

func sortedResults(snap lrmd.Snapshot) []lrmd.Result {
	list := slices.Clone(snap.Results)
	slices.SortStableFunc(list, func(a, b lrmd.Result) int { return a.CallID - b.CallID })
	return list
}
