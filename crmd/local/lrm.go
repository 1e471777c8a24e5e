// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
)

// maxHeld limits two queues: the results that are waiting for an agent's metadata, and the actions that are
// waiting for a remote node.
const maxHeld = 1024

// compareAfter is the delay before this node's history is compared with the CIB.
const compareAfter = time.Second

// onSnapshot handles the executor's snapshot, which arrives whenever the controller subscribes to the executor's
// results.
func (l *machine) onSnapshot(snap lrmd.Snapshot) {
	l.withdrawUnsent(snap)
	switch {
	case !l.ready && l.boot == "":
		kept, lost := l.splitLostResults(snap)
		l.restoreHistory(kept)
		l.adoptRunning(snap)
		for _, r := range lost {
			l.LRMResult(r)
		}
	case l.boot == snap.Boot:
		l.recordMissedResults(snap)
	default:
		l.Log(step.Warn, "the executor restarted", "resources", len(snap.Results))
		l.onExecutorRestart(snap)
	}
	for _, r := range snap.Results {
		l.calls = max(l.calls, r.CallID)
		l.storeResult(r)
	}
	l.ready, l.boot = true, snap.Boot
	l.units = nil // The executor may have missed the list or lost it.
	l.sendUnits(configuredUnits(l.Root))
}

// restoreHistory rebuilds the history from an executor's snapshot. If the CIB lacks a record, the record is built
// without the agent's metadata. The digests that need the metadata are added when the metadata arrives.
func (l *machine) restoreHistory(snap lrmd.Snapshot) {
	l.history.Restore(snap, l.NodeState(l.uuid))
	l.requestMetadataOfRestored()
}

// adoptRunning takes over the operations that an earlier controller left running, so that they
// are tracked like the ones that this controller has submitted.
func (l *machine) adoptRunning(snap lrmd.Snapshot) {
	for _, op := range snap.InFlight {
		if op.Interval > 0 {
			continue
		}
		l.accepted[op.UserData] = op
		if op.Action != "notify" {
			l.unfinishedOps[op.UserData] = op
		}
	}
}

// recordMissedResults records the results that arrived while the controller was not watching the executor. It
// finds those results by comparing the executor's snapshot with the field lastResults. The operation history is
// not suitable for that comparison, because the history does not keep every result. For example, a start replaces
// the record of the preceding probe.
//
// Another advantage of lastResults is that a refresh does not clear it. The executor might still have a result
// that a refresh has erased from the history, and that result must not be mistaken for a new one.
func (l *machine) recordMissedResults(snap lrmd.Snapshot) {
	for _, res := range sortedResults(snap) {
		if _, waited := l.accepted[res.Op.UserData]; l.storeResult(res) || waited {
			l.LRMResult(res)
		}
	}
	known := keysIn(snap)
	for _, key := range slices.Sorted(maps.Keys(l.accepted)) {
		if op, open := l.accepted[key]; open && !known[key] && l.refusals[key] == nil {
			l.dropVanished(op)
		}
	}
}

// dropVanished stops tracking an operation that the executor has accepted but that is missing from the executor's
// snapshot. One of two things happened while the controller was not subscribed to results: the operation was
// canceled, or the operation ran and a refresh erased its result. A one-shot operation might have changed the
// state of its resource, so in that case the resource is probed again.
func (l *machine) dropVanished(op lrmd.Op) {
	if _, oneShot := l.unfinishedOps[op.UserData]; !oneShot {
		l.LRMResult(lrmd.Result{Op: op, Status: lrmd.StatusCancelled})
		return
	}
	delete(l.accepted, op.UserData)
	delete(l.unfinishedOps, op.UserData)
	key := op.UserData
	l.forgetResource(op.Resource, func(v cib.Version, _ error) { l.ack(key, "the executor has no record of the operation", v) })
}

// onExecutorRestart replaces the history with the snapshot of the new executor. An unfinished
// operation counts as lost if the new executor does not know it.
func (l *machine) onExecutorRestart(snap lrmd.Snapshot) {
	// An executor that has lost its journal starts its call IDs at 1 again. The results that this controller
	// synthesizes must use the new numbering. With the old, higher call IDs, those results would look newer than all
	// later operations.
	l.calls = 0
	failures := l.history.UnrecoveredFailures(snap)
	for _, r := range slices.Concat(snap.Results, failures) {
		l.calls = max(l.calls, r.CallID)
	}
	kept, lost := l.splitLostResults(snap)
	kept.Results = append(kept.Results, failures...)
	known := keysIn(snap)
	for _, key := range slices.Sorted(maps.Keys(l.accepted)) {
		if !known[key] && l.refusals[key] == nil {
			lost = append(lost, lostResult(l.accepted[key], l.Now.Wall, "the executor restarted during the operation"))
		}
	}
	monitors := l.unansweredMonitors(l.history.Resources()...)
	l.noteManaged(slices.Collect(maps.Keys(l.resourcesWithHistory())))
	restored := keysIn(kept)
	for _, r := range l.history.Resources() {
		if !restored[document.Get(r.Last(), "transition-key")] {
			l.noteErasure(r)
		}
	}
	l.restoreHistory(kept)
	l.trackMonitors(monitors...)
	// Keep unfinished operations pending in the new history. The DC may run the scheduler
	// after any write, so the operations must not be missing from the CIB even briefly.
	for _, key := range slices.Sorted(maps.Keys(l.unfinishedOps)) {
		if op := l.unfinishedOps[key]; !restored[key] {
			l.history.Add(history.Pending(op, l.Now.Wall), history.OriginRefresh, nil)
		}
	}
	// Do this last, because a pending record can show that a failure was cleared.
	l.history.DropClearedFailures(l.NodeState(l.uuid))
	l.pushHistory()
	for _, r := range kept.Results {
		delete(l.accepted, r.Op.UserData)
		if l.isHanded(r.Op.UserData) {
			l.unacknowledged[r.Op.UserData] = true
		}
	}
	for _, r := range lost {
		l.LRMResult(r)
	}
}

// isHanded reports whether an operation was sent to the executor and has not been acknowledged.
func (l *machine) isHanded(key string) bool {
	_, handed := l.unacknowledged[key]
	return handed
}

// pushHistory replaces this node's history in the CIB if it is out of date.
func (l *machine) pushHistory() {
	if !l.mayWriteHistory() {
		return
	}
	lrm := l.history.LRM()
	if state := l.NodeState(l.uuid); state != nil {
		if was := document.Child(state, "lrm"); was != nil && history.Same(was, lrm) {
			return
		}
	}
	l.writeHistory(nil)
}

// writeHistory replaces this node's history in the CIB. The node makes this write itself, so that the write
// reaches the CIB before the node's later operation results. The history is replaced in one step and is never
// deleted first, because the scheduler and the other controllers conclude from a missing history that the node was
// fenced.
func (l *machine) writeHistory(then func(cib.Version, error)) {
	state := document.New("node_state", "id", l.uuid, "uname", l.name)
	if l.on == 0 {
		l.history.KeepLocks(l.NodeState(l.uuid))
	}
	document.Add(state, "lrm", "id", l.uuid)
	l.ownWrite(view.StatusUpdate(state), nil) // Create the lrm element if necessary, so that it can be replaced.
	then = l.withErasureNotices(then, slices.Sorted(maps.Keys(l.erasedKeys))...)
	l.ownWrite(cib.Request{Op: cib.OpReplace, XPath: view.StatePath(l.uuid, "lrm"), Data: document.Compact(l.history.LRM())}, then)
}
