// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// storeMetadata handles an agent's metadata, which is XML text.
func (l *machine) storeMetadata(name lrmd.Agent, text string, err error) {
	a := l.agent(name)
	isRepeated := a.asked && err == nil && text != "" && text == a.text
	a.asked = false
	if isRepeated {
		return
	}
	var meta history.Metadata
	if err == nil {
		meta, err = history.ParseMetadata(text)
	}
	if err != nil {
		l.Log(step.Info, "agent metadata unavailable", "agent", name.Type, "error", err.Error())
		text = "" // request it again before the agent's next operation
	}
	a.meta, a.text = &meta, text
	l.completeDigests(name, a.meta)
	held := a.held
	a.held = nil
	for _, res := range held {
		l.record(res)
	}
}

// completeDigests adds the missing digests to operation records that were built without an agent's metadata. It covers
// the active resources of that agent.
func (l *machine) completeDigests(name lrmd.Agent, meta *history.Metadata) {
	for _, r := range l.history.Resources() {
		if r.StartedBy != name {
			continue
		}
		for _, e := range r.CompleteDigests(meta) {
			if l.mayWriteHistory() {
				l.amendRecord(r.ID, e)
			}
		}
	}
}

// LRMResult handles a result from the executor.
func (l *machine) LRMResult(res lrmd.Result) {
	if l.handedOver {
		l.ack(res.Op.UserData, res.ExitReason, cib.Version{})
		return
	}
	changed := l.storeResult(res)
	delete(l.unfinishedOps, res.Op.UserData)
	_, waited := l.accepted[res.Op.UserData]
	delete(l.accepted, res.Op.UserData)
	if finished, handed := l.unacknowledged[res.Op.UserData]; handed {
		waited = waited || !finished
		l.unacknowledged[res.Op.UserData] = true
	}
	l.calls = max(l.calls, res.CallID)
	if res.Lost && res.CallID > 0 && !changed && !waited {
		return // This is a duplicate: the snapshot had the result, and a retried request returned it again.
	}
	if isReplanned(res) {
		res.Status = lrmd.StatusCancelled
	}
	res = l.cancelIfUnprobed(res)
	if res.Status == lrmd.StatusCancelled {
		l.dropCanceled(res.Op)
		if waited { // a canceled operation leaves no record, so the DC needs an acknowledgment
			l.ack(res.Op.UserData, "the operation was canceled", cib.Version{})
		}
		if l.afterRecord != nil && res.Op.Interval == 0 {
			l.afterRecord(res)
		}
		return
	}

	if a := l.agent(res.Op.Agent); a.asked && a.meta == nil && len(a.held) < maxHeld {
		a.held = append(a.held, res)
		return
	}
	l.record(res)
}

// dropCanceled removes a canceled operation's pending record. It also drops the operation's successful results that are
// waiting for the agent's metadata. Both the record and those results would make the operation appear to be running.
func (l *machine) dropCanceled(op lrmd.Op) {
	a := l.agent(op.Agent)
	a.held = slices.DeleteFunc(a.held, func(res lrmd.Result) bool {
		return res.Op.UserData == op.UserData && !history.Failed(res, targetRC(op))
	})
	r := l.history.Resource(op.Resource)
	if r == nil {
		return
	}
	if op.Interval == 0 {
		l.withdrawRecord(r, op, nil)
		return
	}
	for id, rec := range r.Records { // at most one matches
		if history.IsPending(rec) && document.Get(rec, "transition-key") == op.UserData {
			l.history.ForgetRecord(op.Resource, id)
			l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.RecordPath(l.uuid, op.Resource, id)}, nil)
		}
	}
}

// withdrawRecord removes the pending record of an operation that did not run, and restores the
// record that it replaced.
func (l *machine) withdrawRecord(r *history.Resource, op lrmd.Op, then func(cib.Version, error)) {
	r.Withdraw(op)
	path := view.HistoryPath(l.uuid, op.Resource)
	l.ownWrite(cib.Request{Op: cib.OpReplace, XPath: path, Data: document.Compact(r.Element())}, then)
}

// forgetDisplacedFailures deletes the records of a resource's displaced monitor failures. A
// monitor's failure is normally stored in the resource's last_failure record. When a later
// failure overwrites that record, the earlier failure is "displaced" to the monitor's own
// record. After the deletion, the scheduler starts the affected monitors again if they are
// still needed.
func (l *machine) forgetDisplacedFailures(rsc string) {
	l.forgetRecords(rsc, l.history.Resource(rsc).DisplacedFailures())
}

func (l *machine) forgetRecords(rsc string, ids []string) {
	for _, id := range ids {
		l.history.ForgetRecord(rsc, id)
		l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.RecordPath(l.uuid, rsc, id)}, nil)
	}
}

// policyOf looks up the on-fail policy for an operation record in the current configuration. It does not use the
// operation's parameters. The parameters of a running monitor can be outdated, because a change of the policy does
// not restart the monitor.
func (l *machine) policyOf(rsc string, record *etree.Element) status.OnFail {
	if l.Root == nil {
		return status.OnFailRestart
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return status.OnFailRestart
	}
	r, n := findConfigured(c, rsc), c.FindNode(l.name)
	if r == nil || n == nil {
		return status.OnFailRestart
	}
	task, interval := document.Get(record, "operation"), status.HistoryInterval(record)
	return c.OnFailOf(r, task, interval, c.OpMeta(r, n, task, interval, r.Operation(task, interval, true)))
}

// endMonitor marks a monitor's failure record, if there is one, to show that the monitor was canceled or replaced.
func (l *machine) endMonitor(rsc, key string) {
	if failure := l.history.Resource(rsc).EndMonitor(key); failure != nil {
		l.amendRecord(rsc, failure)
	}
}

// amendRecord writes the new attributes of a record to the CIB. It changes nothing if the CIB no longer has a record of
// the same operation, for example because the DC has cleared a failure or recorded a timeout.
func (l *machine) amendRecord(rsc string, record *etree.Element) {
	path := view.RecordPath(l.uuid, rsc, document.ID(record)) +
		fmt.Sprintf("[@transition-magic='%s']", document.Get(record, "transition-magic"))
	l.ownWrite(cib.Request{Op: cib.OpModify, XPath: path, Data: document.Compact(record)}, nil)
}

// discardReload discards a reload because the resource has to be probed first. It removes the reload's pending
// record and notifies the DC.
func (l *machine) discardReload(op lrmd.Op) {
	l.withdrawRecord(l.history.Know(op.Resource, op.Agent), op, func(v cib.Version, _ error) {
		l.ack(op.UserData, "the resource has to be probed first", v)
	})
}

// record writes a result to the CIB, where the DC reads it.
func (l *machine) record(res lrmd.Result) {
	if l.deferResult != nil && l.deferResult(res) {
		return
	}
	if res.Op.IsReload() && !l.history.Resource(res.Op.Resource).Probed() {
		l.history.ObserveInstance(res)
		l.discardReload(res.Op)
		return
	}
	if res.CallID <= 0 && res.Status != lrmd.StatusPending {
		l.calls++
		res.CallID = l.calls
	}
	l.Log(step.Info, fmt.Sprintf("Result of %s operation for %s on %s: %d", res.Op.Action, res.Op.Resource, l.name, res.ExitCode),
		"call_id", res.CallID, "op_status", int(res.Status), "exit_reason", res.ExitReason, "ran", res.Ran,
		"interval", res.Op.Interval)
	if res.Op.Action == "monitor" && res.Op.Interval == 0 {
		// The probe overwrites the last start or stop, so the records that it superseded would seem to be current again.
		l.forgetRecords(res.Op.Resource, l.history.Resource(res.Op.Resource).Superseded())
	}
	l.writeResult(res, l.agent(res.Op.Agent).meta, nil)
	if res.Op.Interval == 0 && res.Op.Action != "notify" {
		// If another operation is queued behind the finished operation, the result has just overwritten the
		// pending record of the queued operation. Write the pending record again.
		for _, op := range l.runningOps(res.Op.Resource) {
			l.writeResult(history.Pending(op, l.Now.Wall), nil, nil)
		}
	}
	if l.afterRecord != nil {
		l.afterRecord(res)
	}
	l.sendAlerts(res)
}

// sendAlerts notifies the alert agents of a result.
func (l *machine) sendAlerts(res lrmd.Result) {
	if res.Status == lrmd.StatusPending {
		return
	}
	text := res.ExitCode.Word()
	if res.Status != lrmd.StatusDone {
		text = res.Status.String()
	}
	if e, ok := alerts.ResourceEvent(alerts.Operation{
		Node: l.name, Resource: res.Op.Resource, Task: res.Op.Action, Interval: res.Op.Interval, Took: res.Ran,
		RC: int(res.ExitCode), TargetRC: targetRC(res.Op), Status: int(res.Status), Text: text,
	}); ok {
		l.Tell(e)
	}
}

// runningOps returns a resource's unfinished one-shot operations, acknowledged or not.

func (l *machine) runningOps(rsc string) []lrmd.Op {
	var ops []lrmd.Op
	for _, key := range slices.Sorted(maps.Keys(l.unfinishedOps)) {
		op := l.unfinishedOps[key]
		if op.Resource != rsc {
			continue
		}

		ops = append(ops, op)
	}
	return ops
}

// writeResult adds a result to the local history and to the CIB.
func (l *machine) writeResult(res lrmd.Result, meta *history.Metadata, then func(cib.Version, error)) {
	l.history.Know(res.Op.Resource, res.Op.Agent).ContinueAfter(l.HistoryOf(l.uuid, res.Op.Resource))
	isFailure := res.Status != lrmd.StatusPending && history.Failed(res, targetRC(res.Op))
	if isFailure {
		// Drop any reload that is waiting for metadata. If the reload ran, it would be
		// recorded as a start, and the scheduler would conclude that the resource had been
		// recovered from this failure.
		l.dropReload(res.Op.Resource, "the resource has failed")
		if res.Op.Interval > 0 || res.Op.Action == "asyncmon" {
			l.newFailures[res.Op.Resource] = true
		}
	}
	origin := history.OriginUpdate
	if res.Lost {
		origin = history.OriginRefresh // The DC counts no failure for such a record.
	}
	records := l.history.Add(res, origin, meta)
	for _, e := range records {
		if history.IsPending(e) && res.Op.Interval == 0 {
			history.SetLongestTimeout(e, l.longestTimeout(res.Op))
		}
		id := document.ID(e)
		if history.WouldInherit(e, document.ChildWith(l.HistoryOf(l.uuid, res.Op.Resource), "lrm_rsc_op", "id", id)) {
			l.ownWrite(cib.Request{Op: cib.OpReplace, XPath: view.RecordPath(l.uuid, res.Op.Resource, id), Data: document.Compact(e)}, nil)
		}
	}
	w := step.Write{Req: view.StatusUpdate(l.history.Update(res.Op.Resource, records, origin))}
	// The failure of a connection is not batched, so that the results of the operations that it interrupts cannot
	// overtake it. The scheduler would answer those results alone with a restart of the connection, whatever its on-fail.
	if !isFailure || !res.Op.Agent.IsConnection() {
		w.History, w.Pending = res.Op.Resource, res.Status == lrmd.StatusPending && then == nil
	}
	l.emitWrite(w, then)
}

// listActive writes the list of this node's active resources to the CIB. It omits the resources that are passed as
// arguments. Call it before erasing any history. The scheduler probes the listed resources even if probes are
// disabled on this node. The list also lets the scheduler stop a resource that an administrator deletes from the
// configuration before the probe has run.
func (l *machine) listActive(except ...string) {
	lrm := document.New("lrm", "id", l.uuid, activelist.Attr, l.history.ActiveList(except...))
	l.ownWrite(cib.Request{Op: cib.OpModify, XPath: view.StatePath(l.uuid, "lrm"), Data: document.Compact(lrm)}, nil)
}

// longestTimeout returns the maximum of [lrmd.Op.LongestRun] over op and all unfinished one-shot operations. The other
// operations are included because op might be queued behind them in the executor.
func (l *machine) longestTimeout(op lrmd.Op) time.Duration {
	longest := op.LongestRun()
	for _, ops := range []map[string]lrmd.Op{l.accepted, l.unfinishedOps} {
		for _, other := range ops { // any order: only the maximum matters
			if other.Interval == 0 {
				longest = max(longest, other.LongestRun())
			}
		}
	}
	return longest
}

func (l *machine) ownWrite(req cib.Request, then func(cib.Version, error)) {
	l.emitWrite(step.Write{Req: req}, then)
}

func (l *machine) emitWrite(w step.Write, then func(cib.Version, error)) {
	w.On, w.Token, w.Req.Client = l.on, l.NextToken(), "crmd"
	l.writes[w.Token] = then
	l.Emit(w)
}

func (l *machine) ack(key, why string, v cib.Version) {
	l.Send(&wire.Message{Ack: &wire.Ack{Key: key, OK: why == "", Why: why, Version: v.String()}})
}

// dropReload discards a resource's reload that is waiting for the agent's metadata, and tells the DC that the
// reload will not run. It does nothing if no reload is waiting.
func (l *machine) dropReload(rsc, why string) {
	if held, ok := l.reloads[rsc]; ok {
		delete(l.reloads, rsc)
		l.ack(held.order.Key, why, cib.Version{})
	}
}
