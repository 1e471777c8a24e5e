// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// If the executor dies or restarts while an operation is running, the outcome of the operation is unknown.
// Treating the operation as failed would be too severe: a failed stop gets the node fenced, and a failed start
// bans the resource from the node. The operation is therefore run again. The start of a service is an exception,
// and is rolled back first (see [machine.rollBackStart]).

// maxRepeats is how many times an operation is repeated before it counts as failed. The limit matters
// because the operation itself may be what kills the executor.
const maxRepeats = 2

// The repeatedOp type describes an operation that is being run again. The operation gets a new
// transition key, because the executor never runs two operations with the same key.
type repeatedOp struct {
	key   string // the original transition key
	times int
}

// repeatIfLost runs an operation again if its outcome is unknown. It reports whether
// the operation was repeated or rolled back.
func (l *machine) repeatIfLost(res lrmd.Result) bool {
	op, r := res.Op, l.repeated[res.Op.UserData]
	if r.key == "" {
		r.key = op.UserData
	}
	// A probe that timed out says nothing about the resource, so it gets a second try.
	unknown := res.Lost || op.Action == "monitor" && res.Status == lrmd.StatusTimeout && r.times == 0
	if !unknown || op.Interval > 0 || r.times >= maxRepeats || l.leaving || !l.mayRepeat(op, r.key) {
		return false
	}
	if needsRollback(op) {
		return l.rollBackStart(res)
	}
	delete(l.repeated, op.UserData)
	r.times++
	l.Log(step.Warn, "running an operation again because its result is unknown", "why", res.ExitReason,
		"resource", op.Resource, "action", op.Action, "key", r.key)
	op.UserData = r.key
	// Write a pending record even if record-pending is false, because it makes the DC restart its timeout.
	op.Params = maps.Clone(op.Params)
	delete(op.Params, "CRM_meta_record_pending")
	l.recordPending(op)
	l.repeatsEndBy = max(l.repeatsEndBy, l.resultDeadline(op))
	key, _ := graph.ParseKey(r.key)
	op.UserData = graph.Key{ActionID: -1, TransitionID: -1, TargetRC: key.TargetRC, UUID: l.Cfg.NewID()}.String()
	l.repeated[op.UserData] = r
	l.execute(op)
	return true
}

// isCoveredByLaterStop reports whether op is a stop that need not be repeated. That is the case if an equivalent stop
// was requested later and has not finished yet. The later stop must be the most recent request for the resource.
func (l *machine) isCoveredByLaterStop(op lrmd.Op) bool {
	key, last := cmp.Or(l.repeated[op.UserData].key, op.UserData), l.lastRequested[op.Resource]
	if op.Action != "stop" || last == key || last == "" {
		return false
	}
	for sent, later := range l.unfinishedOps { // any order: at most one has the last key
		// Ignore a request that the executor has not accepted yet, because the request might still be withdrawn.
		_, isAccepted := l.accepted[sent]
		if l.repeated[sent].key == last || sent == last && isAccepted && l.refusals[sent] == nil {
			return later.Action == "stop" && later.Agent == op.Agent &&
				maps.Equal(history.InstanceParams(later.Params), history.InstanceParams(op.Params))
		}
	}
	return false
}

// mayRepeat reports whether an operation may be run again. These restrictions apply:
//
//   - An operation is not repeated if a later operation has been requested for the same resource.
//   - A newly started controller repeats only stops and probes. It does not know what the previous controller
//     requested, or which resources other nodes have started since.
//   - A start or promotion is repeated only if this node still has quorum and access to its disks. Otherwise another
//     node might have taken over the resource.
//   - A promotion is repeated only if the resource is still managed. Otherwise an administrator might have promoted
//     another instance by hand.
//   - A promotion is not repeated after an attempt to cancel it, as when a ticket is lost.
func (l *machine) mayRepeat(op lrmd.Op, key string) bool {
	switch last := l.lastRequested[op.Resource]; {
	case last == "":
		return op.Action == "stop" || op.Action == "monitor"
	case last != key, isActivating(op.Action) && (l.lacksQuorum() || l.mayLackDisks(op.Resource)):
		return false
	case op.Action == "promote":
		_, r := l.findManaged(op.Resource)
		return r != nil && l.recalled[op.Resource] != key
	case op.Agent.IsConnection() && op.Action == "reload-agent":
		return true // This operation changes nothing, and its failure would get the remote node fenced.
	}
	return slices.Contains([]string{"start", "stop", "monitor", "demote"}, op.Action)
}

// asLostIfRepeated returns a lost result for a repeated promotion that [machine.cancelQueued] has canceled. A canceled
// operation counts as if it had never run, but the first attempt may have promoted the instance.
func (l *machine) asLostIfRepeated(res lrmd.Result) lrmd.Result {
	key := cmp.Or(l.repeated[res.Op.UserData].key, res.Op.UserData)
	if res.Status != lrmd.StatusCancelled || !isRepeatedPromotion(res.Op) || l.recalled[res.Op.Resource] != key {
		return res
	}
	return lostResult(res.Op, l.Now.Wall, "the executor restarted during the promotion, and its repetition was canceled")
}

// withOriginalKey restores the original transition key in the result of a repeated
// operation.
func (l *machine) withOriginalKey(res lrmd.Result) lrmd.Result {
	if r, repeated := l.repeated[res.Op.UserData]; repeated {
		delete(l.repeated, res.Op.UserData)
		res.Op.UserData = r.key
	}
	return res
}

// splitLostResults separates the results that the controller still has to process from the
// rest of an executor's snapshot. It returns those results as "lost" and the remaining
// snapshot as "kept". For example, a result needs processing if the controller is waiting for
// it, or if an executor crash interrupted the operation.
func (l *machine) splitLostResults(snap lrmd.Snapshot) (kept lrmd.Snapshot, lost []lrmd.Result) {
	kept = snap
	kept.Results = nil
	for _, r := range sortedResults(snap) {
		_, waited := l.accepted[r.Op.UserData]
		finished, handed := l.unacknowledged[r.Op.UserData]
		switch {
		case r.Op.Interval == 0 && (waited || handed && !finished), precedesProbeIn(snap, r.Op):
			lost = append(lost, r)
		case r.Lost && l.isRunningAgain(snap, r.Op):
			// Drop the result. The operation is being run again, and the new attempt decides whether it has
			// failed.
		case r.Lost && l.isRolledBack(snap, r):
			// Drop the result. The start is rolled back by a stop, whose result shows the state of the resource.
		case r.Lost && !l.ready && l.mayRepeat(r.Op, r.Op.UserData) && !isSupersededIn(snap, r):
			lost = append(lost, r)
		default:
			kept.Results = append(kept.Results, r)
		}
	}
	return kept, lost
}

// isRunningAgain reports whether the resource has an unfinished operation with the same action as op.
func (l *machine) isRunningAgain(snap lrmd.Snapshot, op lrmd.Op) bool {
	unfinished := slices.AppendSeq(slices.Clone(snap.InFlight), maps.Values(l.unfinishedOps)) // any order
	return slices.ContainsFunc(unfinished, func(o lrmd.Op) bool {
		return o.Resource == op.Resource && o.Action == op.Action && o.Interval == 0
	})
}

// isSupersededIn reports whether the snapshot shows that the resource ran another one-shot operation after the result
// res. The check is needed because res can be very old: an executor keeps the last result of each action indefinitely.
func isSupersededIn(snap lrmd.Snapshot, res lrmd.Result) bool {
	follows := func(op lrmd.Op) bool { return op.Resource == res.Op.Resource && op.ShowsState() }
	return slices.ContainsFunc(snap.InFlight, follows) ||
		slices.ContainsFunc(snap.Results, func(r lrmd.Result) bool { return r.CallID > res.CallID && follows(r.Op) })
}

func sortedResults(snap lrmd.Snapshot) []lrmd.Result {
	list := slices.Clone(snap.Results)
	slices.SortStableFunc(list, func(a, b lrmd.Result) int { return a.CallID - b.CallID })
	return list
}
