// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// fire carries one action of the graph out.
func (d *Controller) fire(r *run, a *graph.Action) {
	if d.awaitsFencing(r, a) {
		d.Log(step.Info, "an action waits for the fencing of its remote node", "key", a.OperationKey, "node", a.OnNode)
		d.confirm(a.ID, true, false, true)
		return
	}
	targetRC, _ := strconv.Atoi(a.Attr("CRM_meta_op_target_rc"))
	id := graph.Key{ActionID: a.ID, TransitionID: r.id, TargetRC: targetRC, UUID: d.te.uuid}
	key := id.String()
	r.flights[a.ID] = &flight{action: a, key: id, began: d.Now.Mono}
	r.ledger.Fired(a.ID, id, d.Root)
	d.expectRemoval(a, key)
	d.Emit(step.Note{What: "action", Label: a.Operation})
	if a.Kind == graph.RscOp {
		d.Log(step.Info, "Initiating "+a.Operation+" operation "+a.OperationKey+" on "+a.OnNode, "action", a.ID, "transition", r.id)
		d.invoke(a, key)
		return
	}
	switch a.Operation {
	case "stonith":
		d.fireFencing(a)
	case "do_shutdown":
		d.fireShutdown(a)
	case "clear_failcount":
		d.fireClearFailcount(a)
	case "lrm_delete":
		if n := d.nodeOf(a); a.Primitive != nil && (n == nil || !n.Online() || a.RouterNode != "" && len(d.Holders(a.OnNode)) == 0) {
			// A shutdown lock has expired, and its node is still away.
			d.deleteOwn(a.OnNodeUUID, view.HistoryPath(a.OnNodeUUID, a.Primitive.ID), func(err error) { d.confirmIn(id, err) })
			return
		}
		d.invoke(a, key)
	default:
		d.Log(step.Info, "nothing to do for an event", "operation", a.Operation, "node", a.OnNode)
		d.confirm(a.ID, false, false, false)
	}
}

func (d *Controller) invoke(a *graph.Action, key string) {
	n := d.nodeOf(a)
	if n == nil || !n.Online() {
		d.notRun(a, "the node has no controller")
		return
	}
	d.Send(&wire.Message{Invoke: &wire.Invoke{To: n.ID, Key: key, Action: d.certified(*a)}})
}

// fireShutdown tells a node to leave, now that nothing runs there. It is
// confirmed when the node has left.
func (d *Controller) fireShutdown(a *graph.Action) {
	n := d.nodeOf(a)
	if n == nil || !n.Online() {
		d.confirm(a.ID, false, false, false)
		return
	}
	if n.ID == d.Cfg.Self {
		// The DC goes last: when the rest of the graph is done.
		d.te.run.leaves = true
		d.confirm(a.ID, false, false, false)
		return
	}
	d.Log(step.Info, "node may shut down", "node", n.Name)
	d.Send(&wire.Message{Shutdown: &wire.Shutdown{To: n.ID}})
}

// fireClearFailcount forgets the failures of a resource on a node: all, or those
// of one operation.
func (d *Controller) fireClearFailcount(a *graph.Action) {
	if a.Primitive == nil {
		d.confirm(a.ID, false, false, false)
		return
	}
	op := a.Attr("CRM_meta_op")
	if id := a.Primitive.ID + "_last_failure_0"; op == "" && d.Speakers.Version() >= 2 {
		d.deleteOwn(a.OnNodeUUID, view.RecordPath(a.OnNodeUUID, a.Primitive.ID, id), nil)
		d.Send(&wire.Message{Expired: &wire.Expired{Node: a.OnNode, Resource: a.Primitive.ID}})
		d.want("a failure has expired")
	}
	pending, confirm := 0, d.confirmLater(a)
	done := func(cib.Version, error) {
		pending--
		if pending == 0 {
			confirm(nil)
		}
	}
	for _, up := range view.ClearFailures(a.OnNode, a.Primitive.ID, op, a.Attr("CRM_meta_interval")) {
		pending++
		d.setAttr(up, done)
	}
}

// timedOut notes that an action has no result. The transition engine has marked
// it failed and aborted; the CIB is told too, so that the policy engine sees it.
func (d *Controller) timedOut(r *run, a *graph.Action) {
	f := r.flights[a.ID]
	if f != nil && d.mayBeQueued(r, f) {
		// The transition engine has given the action up, so a new transition takes it over.
		d.Log(step.Info, "still waiting for an action that was queued", "key", a.OperationKey, "node", a.OnNode)
		f.extended, r.lost = d.Now.Mono, true
		d.want(a.OperationKey + " was queued")
		return
	}
	delete(r.flights, a.ID)
	r.ledger.Ended(a.ID, true)
	d.Log(step.Error, "no result of an action in time", "key", a.OperationKey, "node", a.OnNode)
	d.want("no result of " + a.OperationKey)
	if f != nil && f.inherited {
		d.te.overdue[f.key.String()] = true // the next plan treats it as the pending operation that it is
		return
	}
	n := d.nodeOf(a)
	if a.Kind != graph.RscOp || a.Operation == history.Cancel || f == nil || n == nil || a.Primitive == nil {
		return
	}
	res := lrmd.Result{
		Op: history.Operation(a, f.key.String()), CallID: -1, ExitCode: 1, Status: lrmd.StatusTimeout,
		ExitReason: "no result within the time allowed", Started: d.Now.Wall, Ended: d.Now.Wall,
	}
	node := history.NewNode(a.OnNodeUUID, a.OnNode)
	records := node.Add(res, history.OriginTimeout, nil)
	d.writeStatus("timeout of "+a.OperationKey, node.Update(a.Primitive.ID, records, history.OriginTimeout))
	d.countFailure(a.OnNodeUUID, a.OnNode, a.Primitive.ID, a.Operation, res.Op.Interval, a.Attr("CRM_meta_on_fail") == "ignore")
}

// countFailure raises the fail count of a resource on a node, and notes when.
func (d *Controller) countFailure(uuid, node, rsc, op string, interval time.Duration, ignore bool) {
	value := "value++"
	switch {
	case interval > 0 || op == "promote" || op == "demote" || op == "asyncmon":
	case op == "start":
		if d.Options.Bool("start-failure-is-fatal") {
			value = "INFINITY"
		}
	case op == "stop":
		value = "INFINITY"
	default:
		return
	}
	suffix := "-" + rsc + "#" + op + "_" + strconv.FormatInt(interval.Milliseconds(), 10)
	d.setFailure(uuid, cib.AttrUpdate{Node: node, Name: "last-failure" + suffix, Value: strconv.FormatInt(d.Now.Wall.Unix(), 10)})
	if !ignore {
		d.Log(step.Info, "Updating failcount for "+rsc+" on "+node+" after failed "+op, "update", value)
		d.setFailure(uuid, cib.AttrUpdate{Node: node, Name: "fail-count" + suffix, Value: value})
	}
}

// OnAck takes in the result of an action that leaves no record.
func (d *Controller) OnAck(a *wire.Ack) {
	key, err := graph.ParseKey(a.Key)
	if err != nil || key.UUID != d.te.uuid {
		return
	}
	v, _ := parseVersion(a.Version)
	d.mustShow(v)
	d.removed(a.Key, v)
	r, id := d.find(key)
	if r == nil || r.flights[id] == nil {
		return
	}
	if !a.OK {
		d.notRun(r.actions[id], a.Why)
		return
	}
	d.confirm(id, false, false, false)
}
