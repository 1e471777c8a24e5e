// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/transition/graph"
)

// invoke executes an action that the DC has ordered. It reports whether the permit has gone to the executor.
func (l *machine) invoke(m *wire.Invoke, permit hold.Permit) (isSubmitted bool) {
	return !l.holdReload(m) && l.invokeNow(m, permit)
}

func (l *machine) invokeNow(m *wire.Invoke, permit hold.Permit) (isSubmitted bool) {
	switch a := l.underRunningName(&m.Action); {
	case a.Primitive == nil:
		l.ack(m.Key, "the action does not specify a resource", cib.Version{})
	case a.Operation == history.Cancel:
		l.invokeCancel(a, m.Key)
	case a.Operation == "lrm_delete", a.Operation == "delete":
		l.forgetResource(a.Primitive.ID, l.ackAfter(m.Key))
	case (isActivating(a.Operation) || a.Operation == "migrate_to") && l.isFrozen():
		l.ack(m.Key, "a node without quorum does not start, promote or migrate resources while fencing is enabled", cib.Version{})
	case l.runsUnseenOp(a.Primitive.ID):
		l.ack(m.Key, "the remote node is still running an operation that began before the current connection was "+
			"established", cib.Version{})
	default:
		op := history.Operation(a, m.Key)
		if l.precedesProbe(op) {
			l.ack(m.Key, "the resource has to be probed first", cib.Version{})
			return false
		}
		if l.needsRestart(op) {
			for _, record := range l.history.Know(op.Resource, op.Agent).RequireRestart() {
				l.amendRecord(op.Resource, record)
			}
			l.ack(m.Key, "the resource must be restarted instead of reloaded, "+
				"because the agent's metadata has changed or cannot be read", cib.Version{})
			return false
		}
		op.Permit = permit
		l.invokeOp(op)
		return true
	}
	return false
}

// runsUnseenOp reports whether an operation of the given resource is still running on a remote node, and began before
// this node connected to the remote node. If so, the caller must not submit another action for the resource, because
// the DC might have planned that action without knowing of the running operation. Submitting the action would cause two
// problems: it would time out in the executor's queue, and its pending record would hide the running operation from the
// scheduler.
func (l *machine) runsUnseenOp(rsc string) bool {
	return l.on != 0 && l.lastRequested[rsc] == "" && len(l.runningOps(rsc)) > 0
}

// invokeCancel cancels a recurring operation and removes its record.
func (l *machine) invokeCancel(a *graph.Action, key string) {
	rsc, op, every := a.Primitive.ID, a.Attr("CRM_meta_operation"), history.Millis(a.Attr("CRM_meta_interval"))
	id := history.OpKey(rsc, op, every)
	l.cancelOp(rsc, op, every, func(err error, _ int) {
		if err != nil {
			l.ack(key, err.Error(), cib.Version{})
			return
		}
		l.endMonitor(rsc, id)
		l.history.ForgetRecord(rsc, id)
		if r := l.history.Resource(rsc); r != nil {
			delete(r.Recurring, id)
		}
		if l.history.Resource(rsc).NeedsProbe() {
			l.forgetResource(rsc, l.ackAfter(key))
			return
		}
		l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: view.RecordPath(l.uuid, rsc, id)}, l.ackAfter(key))
	})
}

// ackAfter returns a write callback that acknowledges the action with the given key to the DC.
func (l *machine) ackAfter(key string) func(cib.Version, error) {
	return func(v cib.Version, err error) {
		why := ""
		if err != nil && !view.NoSuch(err) {
			why = err.Error()
		}
		l.ack(key, why, v)
	}
}

// forgetResource erases a resource's history, so that the resource is probed again.
func (l *machine) forgetResource(rsc string, then func(cib.Version, error)) {
	l.listActive()
	l.eraseHistory(rsc, then)
}

// eraseHistory deletes a resource's history from the executor, the controller and the CIB. Call
// [machine.listActive] first.
func (l *machine) eraseHistory(rsc string, then func(cib.Version, error)) {
	l.erase(step.ForgetRsc{Resource: rsc}, then)
}

// disown is like [machine.eraseHistory], but the node also stops counting the resource as active.
func (l *machine) disown(rsc string, then func(cib.Version, error)) {
	l.erase(step.ForgetRsc{Resource: rsc, Disown: true}, then)
}

func (l *machine) erase(forget step.ForgetRsc, then func(cib.Version, error)) {
	rsc, t := forget.Resource, l.NextToken()
	l.answers[t] = func(err error, _ int) {
		if err == nil && l.leaving {
			err = errors.New(l.name + " is leaving the cluster, " +
				"so it cannot reprobe the resource after clearing its history")
		}
		if err != nil {
			then(cib.Version{}, err)
			return
		}
		l.noteErasure(l.history.Resource(rsc))
		monitors := l.unansweredMonitors(l.history.Resource(rsc))
		l.history.Forget(rsc)
		if forget.Disown {
			l.history.Disown(rsc)
		}
		l.trackMonitors(monitors...)
		running := l.runningOps(rsc)
		if !slices.ContainsFunc(running, func(op lrmd.Op) bool { return op.UserData == l.lastRequested[rsc] }) {
			delete(l.lastRequested, rsc)
		}
		req := cib.Request{Op: cib.OpDelete, XPath: view.HistoryPath(l.uuid, rsc)}
		// Erasing the history does not stop an agent that is still running. The pending record of the agent's
		// operation must stay in the CIB at all times. Otherwise the DC could plan conflicting actions.
		for _, op := range running {
			l.history.Know(rsc, op.Agent).ContinueAfter(l.HistoryOf(l.uuid, rsc))
			l.history.Add(history.Pending(op, l.Now.Wall), history.OriginUpdate, nil)
			req.Op, req.Data = cib.OpReplace, document.Compact(l.history.Resource(rsc).Element())
		}
		l.ownWrite(req, l.withErasureNotices(then, rsc))
	}
	forget.On, forget.Token = l.on, t
	l.Emit(forget)
}

// invokeOp runs an operation of a resource agent.
func (l *machine) invokeOp(op lrmd.Op) {
	if op.Interval == 0 && op.Action != "notify" { // A notification supersedes no earlier operation.
		l.lastRequested[op.Resource] = op.UserData
	}
	op = l.addressInstance(op)

	l.recordPending(op)
	l.execute(op)
}

// recordPending records an operation as pending in the CIB. A new DC needs these records to
// learn of running operations, so record-pending=false is ignored for everything except
// monitors.
//
// Even a monitor is always recorded if it has a start delay. Transitions do not wait for the result of such a monitor,
// so without the record each new transition would request the monitor again.
func (l *machine) recordPending(op lrmd.Op) {
	l.prepare(op)
	record, said := value.Bool(op.Params["CRM_meta_record_pending"])
	if op.Action != "notify" && (op.Action != "monitor" || op.StartDelay > 0 || record || !said) {
		l.writeResult(history.Pending(op, l.Now.Wall), nil, nil)
	}
}

// prepare cancels the recurring monitors that an operation would disturb, and requests the agent's
// metadata.
func (l *machine) prepare(op lrmd.Op) {
	r := l.history.Know(op.Resource, op.Agent)
	if changesState(op.Action) {
		for _, key := range slices.Sorted(maps.Keys(r.Recurring)) {
			o := r.Recurring[key]
			l.cancelOp(o.Resource, o.Action, o.Interval, func(error, int) {})
			delete(r.Recurring, key)
		}
	}
	if isActivating(op.Action) {
		l.forgetDisplacedFailures(op.Resource)
	}
	if op.Interval > 0 {
		if key := history.OpKey(op.Resource, op.Action, op.Interval); r.Recurring[key].UserData != op.UserData {
			l.endMonitor(op.Resource, key)
		}
		l.trackMonitors(op)
	}
	l.requestMetadata(op)
}

// execute hands an operation to the executor.
func (l *machine) execute(op lrmd.Op) {
	l.unacknowledged[op.UserData] = false
	if op.Interval == 0 && op.Action != "notify" {
		l.unfinishedOps[op.UserData] = op
		l.dropReload(op.Resource, "another operation of the resource started before the reload could run")
		delete(l.newFailures, op.Resource)
	}
	t := l.NextToken()
	l.answers[t] = func(err error, call int) {
		finished := l.unacknowledged[op.UserData]
		delete(l.unacknowledged, op.UserData)
		l.calls = max(l.calls, call)
		switch {
		case err != nil:
			l.onSubmitError(op, err, finished)
		case !finished:
			l.accepted[op.UserData] = op
		}
	}
	l.Log(step.Info, "executing - rsc:"+op.Resource+" action:"+op.Action, "interval", op.Interval, "key", op.UserData)
	l.Emit(step.Execute{On: l.on, Token: t, Op: op})
}

// resourcesWithHistory returns the resources that have a history on this machine or are listed as active there. The
// value in the map is true if the resource has a failure. The method reads the CIB as well as the local history,
// because only the CIB has the failure that the DC records when an action times out.
func (l *machine) resourcesWithHistory() map[string]bool {
	list := map[string]bool{}
	for id := range l.shownAsActive() {
		list[id] = false
	}
	for _, r := range l.history.Resources() {
		list[r.ID] = slices.ContainsFunc(slices.Collect(maps.Values(r.Records)), history.IsFailure)
	}
	for r := range document.All(l.NodeState(l.uuid), "lrm_resource") {
		id := document.ID(r)
		list[id] = list[id] || slices.ContainsFunc(r.ChildElements(), history.IsFailure)
	}
	return list
}

// isActivating reports whether an action makes a resource active or promoted on
// its node.
func isActivating(action string) bool {
	return action == "start" || action == "promote" || action == "migrate_from"
}

func changesState(action string) bool {
	switch action {
	case "start", "stop", "demote", "promote", "migrate_to", "migrate_from", "reload", "reload-agent":
		return true
	}
	return false
}

// onAnswer handles the executor's answer to a request.
func (l *machine) onAnswer(t step.Token, callID int, err error) {
	if f := l.answers[t]; f != nil {
		delete(l.answers, t)
		f(err, callID)
	}
}
