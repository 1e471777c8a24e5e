// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// OnInvoke carries out what the DC asks of this node.
func (l *Node) OnInvoke(from messaging.MemberID, m *wire.Invoke) {
	if m.To != l.Cfg.Self {
		return
	}
	if from != l.DC || l.joined == 0 || l.leaving || l.alone {
		l.Log(step.Warn, "refused an action that is not of this node's dc", "key", m.Action.OperationKey, "from", from.Node)
		// Who asked must not wait for the action's timeout to learn it.
		l.ack(m.Key, "refused: this node is not joined to who asks", cib.Version{})
		return
	}
	a := &m.Action
	switch a.Operation {
	case history.Cancel:
		l.invokeCancel(m)
	case "lrm_delete", "delete":
		l.invokeDelete(m)
	default:
		if a.Primitive == nil {
			l.ack(m.Key, "the action names no resource", cib.Version{})
			return
		}
		l.invokeOp(history.Operation(a, m.Key))
	}
}

// invokeCancel ends a recurring operation and removes its record.
func (l *Node) invokeCancel(m *wire.Invoke) {
	a := &m.Action
	if a.Primitive == nil {
		l.ack(m.Key, "the action names no resource", cib.Version{})
		return
	}
	rsc, op, every := a.Primitive.ID, a.Attr("CRM_meta_operation"), history.Millis(a.Attr("CRM_meta_interval"))
	id := history.OpKey(rsc, op, every)
	l.cancelOp(rsc, op, every, func(err error, _ int) {
		if err != nil {
			l.ack(m.Key, err.Error(), cib.Version{})
			return
		}
		l.history.ForgetRecord(rsc, id)
		if r := l.history.Resource(rsc); r != nil {
			delete(r.Recurring, id)
		}
		l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: fmt.Sprintf(
			"//node_state[@id='%s']//lrm_resource[@id='%s']/lrm_rsc_op[@id='%s']", l.UUID(), rsc, id)}, l.ackAfter(m.Key))
	})
}

// ackAfter tells the DC once a write has been applied.
func (l *Node) ackAfter(key string) func(cib.Version, error) {
	return func(v cib.Version, err error) {
		why := ""
		if err != nil && !view.NoSuch(err) {
			why = err.Error()
		}
		l.ack(key, why, v)
	}
}

// invokeDelete forgets a resource's history, so that it is probed again.
func (l *Node) invokeDelete(m *wire.Invoke) {
	a := &m.Action
	if a.Primitive == nil {
		l.ack(m.Key, "the action names no resource", cib.Version{})
		return
	}
	l.forgetResource(a.Primitive.ID, l.ackAfter(m.Key))
}

func (l *Node) forgetResource(rsc string, then func(cib.Version, error)) {
	t := l.NextToken()
	l.answers[t] = func(err error, _ int) {
		if err != nil {
			then(cib.Version{}, err)
			return
		}
		l.history.Forget(rsc)
		delete(l.asked, rsc)
		l.ownWrite(cib.Request{Op: cib.OpDelete, XPath: fmt.Sprintf(
			"//node_state[@id='%s']//lrm_resource[@id='%s']", l.UUID(), rsc)}, then)
	}
	l.Emit(step.ForgetRsc{Token: t, Resource: rsc})
}

func (l *Node) cancelOp(rsc, op string, every time.Duration, then func(error, int)) {
	t := l.NextToken()
	l.answers[t] = then
	l.Emit(step.CancelOp{Token: t, Resource: rsc, Action: op, Interval: every})
}

// invokeOp runs an operation of an agent.
func (l *Node) invokeOp(op lrmd.Op) {
	if op.Interval == 0 {
		l.asked[op.Resource] = op.UserData
	}
	if r := l.history.Resource(op.Resource); op.Action == "stop" && r != nil && r.Started != nil {
		op.Params = stopParams(op.Params, r.Started)
	}
	l.begin(op)
	l.execute(op)
}

// begin notes that an operation is about to run.
func (l *Node) begin(op lrmd.Op) {
	r := l.history.Know(op.Resource, op.Agent)
	if changesState(op.Action) {
		for _, key := range slices.Sorted(maps.Keys(r.Recurring)) {
			o := r.Recurring[key]
			l.cancelOp(o.Resource, o.Action, o.Interval, func(error, int) {})
			delete(r.Recurring, key)
		}
	}
	if op.Interval > 0 {
		// From now on a stop has to end it, even before its first result.
		r.Recurring[history.OpKey(op.Resource, op.Action, op.Interval)] = op
	}
	l.askMetadata(op)
	if record, said := value.Bool(op.Params["CRM_meta_record_pending"]); (record || !said) && op.Action != "notify" {
		l.writeResult(history.Pending(op, l.Now.Wall), nil)
	}
}

// execute hands an operation to the executor.
func (l *Node) execute(op lrmd.Op) {
	l.handed[op.UserData] = false
	t := l.NextToken()
	l.answers[t] = func(err error, call int) {
		finished := l.handed[op.UserData]
		delete(l.handed, op.UserData)
		l.calls = max(l.calls, call)
		switch {
		case err != nil:
			l.LRMResult(refused(op, err, l.Now.Wall))
		case !finished:
			l.accepted[op.UserData] = op
		}
	}
	l.Log(step.Info, "executing - rsc:"+op.Resource+" action:"+op.Action, "interval", op.Interval, "key", op.UserData)
	l.Emit(step.Execute{Token: t, Op: op})
}

// recorded lists the resources that have a history here, with whether a failure is
// part of it. The CIB may know more than this node: the DC records that an operation
// did not answer in time.
func (l *Node) recorded() map[string]bool {
	list := map[string]bool{}
	for _, r := range l.history.Resources() {
		list[r.ID] = r.Records[r.ID+"_last_failure_0"] != nil
	}
	for r := range document.All(l.NodeState(l.UUID()), "lrm_resource") {
		id := document.ID(r)
		list[id] = list[id] || document.ChildWith(r, "lrm_rsc_op", "id", id+"_last_failure_0") != nil
	}
	return list
}

func refused(op lrmd.Op, err error, now time.Time) lrmd.Result {
	res := lostResult(op, now, err.Error())
	res.Lost = false // it did not run
	if errors.Is(err, lrmd.ErrNoAgent) {
		res.ExitCode, res.Status = 5, lrmd.StatusNotInstalled
	}
	return res
}

// stopParams stops a resource with what it was started with, not with what is
// configured by now.
func stopParams(given, started map[string]string) map[string]string {
	out := maps.Clone(started)
	for k, v := range given {
		if strings.HasPrefix(k, "CRM_meta_") || k == "crm_feature_set" {
			out[k] = v
		}
	}
	return out
}

func changesState(action string) bool {
	switch action {
	case "stop", "demote", "promote", "migrate_to", "migrate_from", "reload", "reload-agent":
		return true
	}
	return false
}

// Answered takes in the executor's answer to what it was asked.
func (l *Node) Answered(t step.Token, callID int, err error) {
	if f := l.answers[t]; f != nil {
		delete(l.answers, t)
		f(err, callID)
	}
}

// OnForget forgets history of this node.
func (l *Node) OnForget(f *wire.Forget) {
	if f.To != l.Cfg.Self {
		return
	}
	var list []string
	for rsc, failed := range l.recorded() {
		base, _, _ := strings.Cut(rsc, ":")
		if (f.Resource == "" || f.Resource == rsc || f.Resource == base) && (failed || !f.FailuresOnly) {
			list = append(list, rsc)
		}
	}
	slices.Sort(list)
	left := len(list)
	if left == 0 {
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID}})
		return
	}
	why := ""
	for _, rsc := range list {
		l.forgetResource(rsc, func(v cib.Version, err error) {
			if err != nil && !view.NoSuch(err) {
				why = err.Error()
			}
			if left--; left == 0 {
				l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: why, Version: v.String()}})
			}
		})
	}
}

// OnFail records a made-up failure of a resource.
func (l *Node) OnFail(f *wire.Fail) {
	if f.To != l.Cfg.Self {
		return
	}
	r := l.history.Resource(f.Resource)
	if r == nil {
		l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID, Why: "resource " + f.Resource + " is not known on " + l.Cfg.Name}})
		return
	}
	l.calls++
	l.record(history.MadeUpFailure(r.ID, r.Agent, r.Started, l.calls, l.Now.Wall, l.Cfg.NewID()))
	l.Send(&wire.Message{Forgotten: &wire.Forgotten{ID: f.ID}})
}
