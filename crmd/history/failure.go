// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This file decides which of a resource's failures are kept as operation records.

func (r *Resource) failureID() string { return r.ID + "_last_failure_0" }

// displacedBy preserves a monitor failure that the given record is about to overwrite. It returns the extra record that
// is needed for this purpose, if any.
//
// A resource has only one last_failure record, so a new failure can overwrite the failure of
// another monitor. If that monitor is still failing, displacedBy copies the old failure to the
// monitor's own record, such as RSC_monitor_10000. The executor does not report the same
// result twice, so without the copy the scheduler might never see the failure.
func (r *Resource) displacedBy(record *etree.Element) []*etree.Element {
	key := document.Get(r.Records[r.failureID()], "operation_key")
	if document.ID(record) != r.failureID() || document.Get(record, "operation_key") == key {
		return nil
	}
	return r.copyOngoingFailure()
}

// isOfRunningMonitor reports whether a record belongs to a recurring operation that the executor still repeats.
func (r *Resource) isOfRunningMonitor(record *etree.Element) bool {
	monitor, runs := r.Recurring[document.Get(record, "operation_key")]
	return runs && monitor.UserData == document.Get(record, "transition-key")
}

// copyOngoingFailure returns a copy of the last_failure record if the record comes from a monitor that is still
// failing. The copy has the ID of that monitor's regular record.
func (r *Resource) copyOngoingFailure() []*etree.Element {
	old := r.Records[r.failureID()]
	if !r.isOfRunningMonitor(old) {
		return nil
	}
	key := document.Get(old, "operation_key")
	if own := r.Records[key]; own != nil && !IsPending(own) && status.NewerOp(own, old) > 0 {
		return nil // the monitor has succeeded since
	}
	moved := document.Clone(old)
	document.Set(moved, "id", key)
	document.Set(moved, "crm-debug-origin", string(OriginRefresh)) // so that the DC does not raise the fail count again
	return []*etree.Element{moved}
}

// IsMonitorFailing reports whether the resource's last failure is also the latest result of a running monitor.
func (r *Resource) IsMonitorFailing() bool { return len(r.copyOngoingFailure()) > 0 }

// ClearFailures deletes the resource's failure records. If a monitor is still failing, the failure is kept in that
// monitor's regular record. The method returns the records that must be written to the CIB, and the IDs of the
// records that must be deleted from the CIB.
func (r *Resource) ClearFailures() (written []*etree.Element, deleted []string) {
	written = r.copyOngoingFailure()
	for _, e := range written {
		r.store(e)
	}
	deleted = slices.DeleteFunc(r.DisplacedFailures(), func(id string) bool { return r.isOfRunningMonitor(r.Records[id]) })
	if r.Records[r.failureID()] != nil {
		deleted = append(deleted, r.failureID())
	}
	for _, id := range deleted {
		r.deleteRecord(id)
	}
	return written, deleted
}

// DisplacedFailures returns the sorted IDs of the records in which a recurring operation has failed. It considers
// only each operation's regular record (such as RSC_monitor_10000), and not the last_failure record. It returns
// nil if r is nil.
func (r *Resource) DisplacedFailures() []string {
	if r == nil {
		return nil
	}
	var ids []string
	for id, e := range r.Records {
		if id != r.failureID() && status.HistoryInterval(e) > 0 && !IsPending(e) && !isSuccess(e) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Superseded returns the sorted IDs of the records that describe the past: those of successful recurring operations
// that no longer run, and those of migrations that a successful operation has followed. The scheduler ignores them only
// because RSC_last_0 is newer. It returns nil if r is nil.
func (r *Resource) Superseded() []string {
	if r == nil {
		return nil
	}
	last := r.lastRecord()
	var ids []string
	for id, e := range r.Records {
		_, isRunning := r.Recurring[id]
		hasEnded := id != r.failureID() && status.HistoryInterval(e) > 0 && isSuccess(e) && !isRunning
		isMigration := id == r.ID+"_migrate_to_0" || id == r.ID+"_migrate_from_0"
		if hasEnded || isMigration && isSuccess(last) && document.Get(last, "operation") != "monitor" && status.NewerOp(last, e) > 0 {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// isSuccess reports whether a record shows the result that the DC expected.
func isSuccess(record *etree.Element) bool {
	return document.Get(record, "op-status") == "0" && document.Get(record, "rc-code") == strconv.Itoa(status.TargetRC(record))
}

// EndMonitor records that the recurring operation with the given operation key was canceled or
// replaced. Call it before deleting or overwriting the operation's own record, such as
// RSC_monitor_10000.
//
// EndMonitor marks the last_failure record as canceled if two conditions hold: the failure came from this operation,
// and no one-shot operation other than a probe has completed after the failure. It returns the marked record. It returns
// nil if it has marked no record, or if r is nil.
func (r *Resource) EndMonitor(key string) *etree.Element {
	if r == nil {
		return nil
	}
	failure, own, last := r.Records[r.failureID()], r.Records[key], r.Last()
	isSuperseded := last != nil && !IsPending(last) && document.Get(last, "operation") != "monitor" && follows(last, failure)
	if document.Get(failure, "operation_key") != key || isSuperseded {
		return nil
	}
	status.MarkCanceled(failure, (isSuccess(own) || status.IsDegraded(own)) && status.NewerOp(own, failure) > 0)
	return failure
}

// DropClearedFailures removes failures from the history if they have already been cleared from the CIB. [Node.Restore]
// can bring such failures back, because it rebuilds the history from the executor, and the executor still has the last
// result of each action.
//
// A failure counts as cleared if the given node_state element lacks the failure but contains a
// later operation of the same resource. Only failures of one-shot operations are removed.
func (n *Node) DropClearedFailures(state *etree.Element) {
	recorded := n.recorded(state)
	for _, r := range n.resources {
		failure := r.Records[r.failureID()]
		if failure == nil || status.HistoryInterval(failure) > 0 || sameRun(failure, recorded[r.failureID()]) {
			continue
		}
		for id, e := range r.Records { // any order: one match is enough
			was := recorded[id]
			if was != nil && document.Get(was, "transition-key") == document.Get(e, "transition-key") && follows(e, failure) {
				delete(r.Records, r.failureID())
				break
			}
		}
	}
}

// KeepMonitorFailures copies monitor failures from a node_state element into the history. It copies a failure if
// the resource was stopped after the failure and has not been started again. The executor no longer has such a failure,
// because the stop canceled the monitor, and the executor then discarded the monitor's result. The scheduler still
// needs the failure in order to apply policies such as on-fail=stop.
//
// It also copies the failure of a canceled monitor with role=Stopped, if that is the only sign of a running service.
func (n *Node) KeepMonitorFailures(state *etree.Element) {
	recorded := n.recorded(state)
	for _, r := range n.resources {
		failure, last := recorded[r.failureID()], r.Last()
		stopped := document.Get(last, "operation") == "stop" && !Runs(last) && sameRun(last, recorded[document.ID(last)])
		if failure != nil && (stopped && status.HistoryInterval(failure) > 0 && r.Records[r.failureID()] == nil || r.hasLostFinding(recorded)) {
			r.Records[r.failureID()] = document.Clone(failure)
		}
	}
}

// changesState reports whether an action tries to change a resource's role or node.
func changesState(action string) bool {
	return slices.Contains([]string{"start", "stop", "promote", "demote", "migrate_to", "migrate_from"}, action)
}

// remember updates r.latest with a new result. A result that shows the resource's state replaces the previous contents.
// The result of a reload does not show whether the resource is promoted. That result is therefore stored as a second
// entry, and the first entry is kept. All other results are ignored.
func (r *Resource) remember(res lrmd.Result) {
	switch {
	case res.Op.ShowsState():
		r.latest = []lrmd.Result{res}
	case res.Op.IsReload() && len(r.latest) > 0:
		r.latest = []lrmd.Result{r.latest[0], res}
	}
}

// isUnrecoveredFailure reports whether a result is a failure of a reload, or of an action that changes the resource's
// role or node. The result must come from the field Resource.latest. Such a failure needs recovery, even if a later
// probe finds nothing wrong.
func isUnrecoveredFailure(res lrmd.Result) bool {
	return (changesState(res.Op.Action) || res.Op.IsReload()) && Failed(res, 0)
}

// FailedAction returns the name of the resource's last one-shot action if that action failed and was a start,
// stop, promotion, demotion or migration. Otherwise it returns "".
func (r *Resource) FailedAction() string {
	last := r.Last()
	action := document.Get(last, "operation")
	if !changesState(action) || IsPending(last) || isSuccess(last) {
		return ""
	}
	return action
}

// UnrecoveredFailures returns the failed results that were lost in a restart of the executor and still need recovery. A
// failure needs recovery if it is the latest result of its resource. The caller must keep these results. A new probe
// cannot replace them, because the failed operation might have left something behind that a probe does not detect. For
// a failed reload, the list has two entries: the last result that shows the resource's role, and then the reload's
// result.
//
// The method considers only the resources in [lrmd.Snapshot.Strays], which the executor still lists as possibly active.
// The executor can list such a resource only if its journal survived the restart. If the journal survived, the executor
// also resumes the numbering of its call IDs. Later operations therefore get higher call IDs than the returned results.
func (n *Node) UnrecoveredFailures(snap lrmd.Snapshot) []lrmd.Result {
	var failures []lrmd.Result
	for _, id := range snap.Strays {
		if r := n.resources[id]; r != nil && slices.ContainsFunc(r.latest, isUnrecoveredFailure) && !IsPending(r.Last()) {
			failures = append(failures, r.latest...)
		}
	}
	return failures
}

// follows reports whether record a describes a later operation than record b. Record b must not be pending.
func follows(a, b *etree.Element) bool {
	callA, _ := strconv.Atoi(document.Get(a, "call-id"))
	callB, _ := strconv.Atoi(document.Get(b, "call-id"))
	return IsPending(a) || callA > callB
}
