// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// executeAction executes one action of the graph.
func (t *transitions) executeAction(r *run, a *graph.Action) {
	if t.mustAwaitFencing(r, a) {
		t.Log(step.Info, "postponing an action because its node is being fenced", "key", a.OperationKey, "node", a.OnNode)
		t.confirm(a.ID, true, false, true)
		return
	}
	if t.DistrustsCIB() && needsCurrentCIB(a) {
		t.Log(step.Warn, "skipping an action because the CIB may be outdated", "key", a.OperationKey, "node", a.OnNode)
		t.skipAction(a)
		return
	}
	if t.isWithdrawnPromotion(r, a) {
		t.Log(step.Info, "skipping a promotion because the agent has ruled it out", "key", a.OperationKey, "node", a.OnNode)
		t.skipAction(a)
		return
	}
	targetRC, _ := strconv.Atoi(a.Attr("CRM_meta_op_target_rc"))
	id := graph.Key{ActionID: a.ID, TransitionID: r.id, TargetRC: targetRC, UUID: t.uuid}
	key := id.String()
	r.flights[a.ID] = &runningAction{action: a, key: id, began: t.Now.Mono}
	r.ledger.Fired(a.ID, id, t.Root)
	t.expectRemoval(a, key)
	t.Emit(step.Note{What: "action", Label: a.Operation})
	if a.Kind == graph.RscOp {
		t.Log(step.Info, "Initiating "+a.Operation+" operation "+a.OperationKey+" on "+a.OnNode, "action", a.ID, "transition", r.id)
		t.invoke(a, key)
		return
	}
	switch a.Operation {
	case "stonith":
		t.fencer.fireFencing(a)
	case "do_shutdown":
		t.fireShutdown(a)
	case "clear_failcount":
		t.fireClearFailcount(a)
	case "lrm_delete":
		if n := nodeOf(t.Cluster, a); a.Primitive != nil &&
			(n == nil || !n.Online() || a.RouterNode != "" && len(t.Holders(a.OnNode)) == 0) {
			// This action clears an expired shutdown lock. The node to which the resource was locked is still
			// absent, so the DC deletes the resource's history itself.
			t.writer.deleteStatus(a.OnNodeUUID, view.HistoryPath(a.OnNodeUUID, a.Primitive.ID),
				func(err error) { t.confirmByKey(id, err) })
			return
		}
		t.invoke(a, key)
	default:
		t.Log(step.Info, "confirming a crm_event action without running it because it requires no work",
			"operation", a.Operation, "node", a.OnNode)
		t.confirm(a.ID, false, false, false)
	}
}

// isWithdrawnPromotion reports whether an action promotes an instance whose promotion score has become -INFINITY since
// the plan was made. A database agent sets that score for a replica whose data is outdated.
func (t *transitions) isWithdrawnPromotion(r *run, a *graph.Action) bool {
	if a.Kind != graph.RscOp || a.Operation != "promote" || t.outdated < r.id {
		return false
	}
	score, _ := status.ParseScore(t.Seen.Attr(a.OnNodeUUID, "master-"+a.Primitive.ID), 0)
	return score <= -status.Infinity
}

// invoke sends an action to its node, at once or when the roll call has room for it.
func (t *transitions) invoke(a *graph.Action, key string) {
	n := nodeOf(t.Cluster, a)
	if n == nil || !n.Online() {
		t.abandonAction(a, "the node's controller is not online")
		return
	}
	t.claims.submit(&wire.Invoke{To: n.ID, Key: key, Action: withTargetLastKey(t.Cluster, withMigrateToKey(t.Cluster, *a))})
}

// fireShutdown tells a node to leave the cluster. The node's resources have already stopped at this point. The action
// is confirmed when the node has left.
func (t *transitions) fireShutdown(a *graph.Action) {
	n := nodeOf(t.Cluster, a)
	if n == nil || !n.Online() {
		t.confirm(a.ID, false, false, false)
		return
	}
	if n.ID == t.Cfg.Self {
		// The DC leaves last, when the rest of the graph is done.
		t.run.leaves = true
		t.confirm(a.ID, false, false, false)
		return
	}
	t.Log(step.Info, "allowing a node to shut down", "node", n.Name)
	t.Send(&wire.Message{Shutdown: &wire.Shutdown{To: n.ID}})
}

// fireClearFailcount clears the failures of a resource on a node, either all of them or those of one
// operation.
func (t *transitions) fireClearFailcount(a *graph.Action) {
	if a.Primitive == nil {
		t.confirm(a.ID, false, false, false)
		return
	}
	op := a.Attr("CRM_meta_op")
	if op == "" {
		t.deleteLastFailure(a.OnNodeUUID, a.Primitive.ID)
		t.Send(&wire.Message{Expired: &wire.Expired{Node: a.OnNode, Resource: a.Primitive.ID}})
		t.schedule("a failure has expired")
	}
	pending, confirm := 0, t.confirmLater(a)
	done := func(cib.Version, error) {
		pending--
		if pending == 0 {
			confirm(nil)
		}
	}
	for _, up := range view.ClearFailures(a.OnNode, a.Primitive.ID, op, a.Attr("CRM_meta_interval")) {
		pending++
		t.writer.setAttr(up, done)
	}
}

// deleteLastFailure deletes the record of a resource's last failure. If the node overwrites the record with a
// newer failure before the deletion reaches the CIB, the deletion has no effect. The newer failure must be kept,
// because the node would not report it a second time.
func (t *transitions) deleteLastFailure(uuid, rsc string) {
	id := rsc + "_last_failure_0"
	record := document.ChildWith(t.HistoryOf(uuid, rsc), "lrm_rsc_op", "id", id)
	if record == nil {
		return
	}
	path := view.RecordPath(uuid, rsc, id)
	if n, err := strconv.Atoi(document.Get(record, status.SequenceAttr)); err == nil {
		path += fmt.Sprintf("[@%s='%d']", status.SequenceAttr, n)
	}
	t.writer.deleteStatus(uuid, path, nil)
}

// onActionTimeout handles an action that has no result in time. The transition engine has already failed the action and
// aborted the graph. This method writes the timeout to the CIB, so that the scheduler sees it.
func (t *transitions) onActionTimeout(r *run, a *graph.Action) {
	f := r.flights[a.ID]
	if r.ledger.State(a.ID) == replan.Done {
		// The confirmation and the timeout have crossed. The transition engine has given up on the graph all the same.
		t.schedule("the result of " + a.OperationKey + " was late")
		return
	}
	if f != nil && t.mayBeQueued(r, f) {
		// The action might still be queued in the executor, so it has not really timed out. However, the
		// transition engine has already given up on the action. Start a new transition that waits for the result.
		t.Log(step.Info, "an action has reached its timeout, but may have spent part of that time queued on its node; "+
			"continuing to wait for the result", "key", a.OperationKey, "node", a.OnNode)
		f.timerResetAt, r.lost = t.Now.Mono, true
		t.schedule(a.OperationKey + " was queued")
		return
	}
	delete(r.flights, a.ID)
	r.ledger.Ended(a.ID, true)
	t.Log(step.Error, "timed out waiting for the result of an action", "key", a.OperationKey, "node", a.OnNode)
	t.schedule("no result of " + a.OperationKey)
	if f != nil && f.inherited {
		t.overdue[f.key.String()] = true // the next plan treats the action as a pending operation
		return
	}
	n := nodeOf(t.Cluster, a)
	if a.Kind != graph.RscOp || a.Operation == history.Cancel || f == nil || n == nil || a.Primitive == nil {
		return
	}
	if history.Millis(a.Attr("CRM_meta_interval")) > 0 {
		// Do not record a timeout for a recurring monitor. The monitor might merely be queued behind other
		// monitors, and the DC cannot see that queue. The next plan requests the monitor again, and the executor
		// reports any real timeout.
		return
	}
	res := lrmd.Result{
		Op: history.Operation(a, f.key.String()), CallID: -1, ExitCode: 1, Status: lrmd.StatusTimeout,
		ExitReason: "no result within the time allowed", Started: t.Now.Wall, Ended: t.Now.Wall,
	}
	node := history.NewNode(a.OnNodeUUID, a.OnNode)
	node.InheritRole(a.Primitive.ID, t.NodeState(a.OnNodeUUID))
	records := node.Add(res, history.OriginTimeout, nil)
	update := node.Update(a.Primitive.ID, records, history.OriginTimeout)
	t.writer.writeStatusThen("timeout of "+a.OperationKey, update, func(_ cib.Version, err error) {
		// Count the failure only if the CIB still names this DC. A DC that was paused and replaced times out all of its
		// actions when it resumes, although they have succeeded. Its fail counts would ban the resource from those nodes.
		if err == nil {
			t.countFailure(a.OnNodeUUID, a.OnNode, a.Primitive.ID, a.Operation, res.Op.Interval, a.Attr("CRM_meta_on_fail") == "ignore")
		}
	})
}

// countFailure raises the fail count of a resource on a node and records the time of the failure.
func (t *transitions) countFailure(uuid, node, rsc, op string, interval time.Duration, ignore bool) {
	value := "value++"
	switch {
	case interval > 0 || op == "promote" || op == "demote" || op == "asyncmon":
	case op == "start":
		if t.Options.Bool("start-failure-is-fatal") {
			value = "INFINITY"
		}
		t.noteFailedGuestStart(rsc)
	case op == "stop":
		value = "INFINITY"
	default:
		return
	}
	suffix := "-" + rsc + "#" + op + "_" + strconv.FormatInt(interval.Milliseconds(), 10)
	t.setFailure(uuid, cib.AttrUpdate{Node: node, Name: "last-failure" + suffix, Value: strconv.FormatInt(t.Now.Wall.Unix(), 10)})
	if !ignore {
		t.Log(step.Info, "Updating failcount for "+rsc+" on "+node+" after failed "+op, "update", value)
		t.setFailure(uuid, cib.AttrUpdate{Node: node, Name: "fail-count" + suffix, Value: value})
	}
}

// onAck handles the result of an action that leaves no record in the CIB.
func (t *transitions) onAck(a *wire.Ack) {
	key, err := graph.ParseKey(a.Key)
	if err != nil || key.UUID != t.uuid {
		return
	}
	v, _ := parseVersion(a.Version)
	t.writer.requireVersion(v)
	t.endRemoval(a.Key, v)
	r, id := t.findAction(key)
	if r == nil || r.flights[id] == nil {
		return
	}
	switch action := r.actions[id]; {
	case !a.OK:
		t.abandonAction(action, a.Why)
	case leavesRecord(action):
		// An acknowledgment does not prove that the operation has succeeded; only a record in the CIB does.
		t.abandonAction(action, "the operation ended without a result")
	default:
		t.confirm(id, false, false, false)
	}
}

// leavesRecord reports whether a node records the result of an action in the CIB.
func leavesRecord(a *graph.Action) bool {
	return a.Operation != history.Cancel && a.Operation != "lrm_delete" && a.Operation != "delete"
}
