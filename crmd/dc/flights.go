// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// A value of type run represents the execution of one transition. A new transition can begin while actions of the
// previous transition are still in flight. The new transition then takes over those actions; see package replan.
type run struct {
	id      int
	source  string // the file that holds the scheduler's input
	began   time.Duration
	ledger  *replan.Ledger
	actions map[int]*graph.Action
	prio    map[int]int
	flights map[int]*runningAction
	results map[int]event

	prerequisites map[int][]graph.Input // the inputs of each action
	guests        []*graph.Action       // pseudo events that fence a guest node and are not complete yet
	// unseenDown lists the guest nodes that were marked as down after the latest scheduler run began.
	unseenDown []string
	aborted    string
	leaves     bool // this node itself leaves when the graph is done
	lost       bool // the transition engine is gone, so no more actions are fired
}

// A runningAction is an action that has been started and has no result yet.
type runningAction struct {
	action *graph.Action
	key    graph.Key
	began  time.Duration
	// timerResetAt is the time when the transition engine last restarted the action's
	// timer, or 0.
	timerResetAt time.Duration
	// inherited is true if this DC did not start the operation, but found it already running.
	inherited bool
}

// queueSlack is the time that an executor gets to kill an agent and to report the result.
const queueSlack = 10 * time.Second

// The timeout method returns the longest time for which the action can block later operations on its resource.
func (f *runningAction) timeout() time.Duration {
	timeout := history.Millis(f.action.Attr("CRM_meta_timeout"))
	if history.Millis(f.action.Attr("CRM_meta_interval")) == 0 {
		timeout += history.Millis(f.action.Attr("CRM_meta_start_delay"))
	}
	return timeout
}

// findAction looks up an action of the current transition by its transition key. It also finds actions that were
// taken over from an earlier transition.
func (t *transitions) findAction(key graph.Key) (r *run, id int) {
	if r = t.run; r == nil || key.UUID != t.uuid {
		return nil, 0
	}
	id, ok := r.ledger.Find(key)
	if !ok {
		return nil, 0
	}
	return r, id
}

// confirm reports an action's result to the transition engine.
func (t *transitions) confirm(id int, failed, canFail, quiet bool) {
	r := t.run
	if r == nil || r.ledger.State(id) >= replan.Done {
		return
	}
	if f := r.flights[id]; f != nil && f.action.Kind == graph.RscOp {
		t.noteProgress(f.action.OnNode)
		t.noteOutcome(f, failed)
	}
	if a := r.actions[id]; failed && !canFail && a != nil && a.Operation == "stonith" {
		t.starts = nil // The planned starts may never be reached, so they must not keep failures from expiring.
	}
	delete(r.flights, id)
	if r.ledger.Ended(id, failed && !canFail) {
		t.schedule("postponed actions can start now that earlier actions have ended")
	}
	if !r.lost {
		t.Emit(step.Confirm{Confirm: transition.Confirm{ActionID: id, Failed: failed, CanFail: canFail, Quiet: quiet}})
	}
}

// confirmByKey confirms the action with the given transition key. The action's ID may have
// changed since it was fired.
//
// A transition can end while some of its actions are still running. Such an action might finish while the scheduler is
// computing the next plan. The method then records the result in the transition that has ended, so that the next
// transition does not treat the action as still running.
func (t *transitions) confirmByKey(key graph.Key, err error) {
	if r, id := t.findAction(key); r != nil {
		t.confirm(id, err != nil, false, err != nil)
	} else if ended := t.concurrent; ended != nil {
		if id, found := ended.ledger.Find(key); found {
			delete(ended.flights, id)
			ended.ledger.Ended(id, err != nil)
		}
	}
}

// noteProgress restarts the timeouts of all actions on a node. It is usually called because the node's executor has
// finished an operation.
func (t *transitions) noteProgress(node string) {
	if t.progress == nil {
		t.progress = map[string]time.Duration{}
	}
	t.progress[node] = t.Now.Mono
}

// confirmLater returns a function that confirms an action in flight. Use it instead of confirm in callbacks,
// because a new plan might give the action's ID to another action before the callback runs.
func (t *transitions) confirmLater(a *graph.Action) func(error) {
	key := t.run.flights[a.ID].key
	return func(err error) { t.confirmByKey(key, err) }
}

// abandonAction ends an action that was refused, was canceled or could not be sent. Dependent
// actions are skipped, the resource does not count as failed, and the next attempt is
// subject to backoff.
func (t *transitions) abandonAction(a *graph.Action, why string) {
	t.Log(step.Warn, "an action did not run; aborting the transition and retrying later",
		"key", a.OperationKey, "node", a.OnNode, "why", why)
	t.abortWithBackoff(a.OperationKey+" "+a.OnNode, a.OperationKey+" did not run")
	t.confirm(a.ID, true, false, true)
}

// nodeOf returns the cluster node that executes an action.
func nodeOf(v *view.Cluster, a *graph.Action) *peer.Node {
	if a.RouterNode != "" {
		return v.Peers.ByName(a.RouterNode)
	}
	if n := v.Peers.ByUUID(a.OnNodeUUID); n != nil {
		return n
	}
	return v.Peers.ByName(a.OnNode)
}

// skipAction ends an action without running it. The actions that depend on it do not run either.
func (t *transitions) skipAction(a *graph.Action) { t.confirm(a.ID, true, false, true) }
