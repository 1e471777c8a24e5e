// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file handles inherited operations, which are pending operations that this DC did not request. When a node
// joins, it reports its running and queued operations as pending records. A former DC might have requested some of
// these operations, or the node might have begun them on its own. The DC starts no action on a related resource
// until an inherited operation has ended.

// adoptPendingOps finds pending operations in the CIB that the DC is not tracking yet. It adds them to the given
// transition, so that the next plan accounts for them, and returns that transition. If the given transition is nil
// and there are such operations, the method returns a new [run] that holds the operations.
func (t *transitions) adoptPendingOps(r *run) *run {
	awaited := map[string]bool{}
	if r != nil {
		for _, f := range r.flights {
			awaited[f.key.String()] = true
		}
	}
	overdue := map[string]bool{}
	for state := range document.Children(document.Section(t.Root, "status"), "node_state") {
		for rsc, record := range pendingRecords(state) {
			key, err := graph.ParseKey(document.Get(record, "transition-key"))
			if t.overdue[key.String()] {
				overdue[key.String()] = true
			}
			if err != nil || awaited[key.String()] || overdue[key.String()] {
				continue
			}
			a := t.actionOf(state, rsc, record)
			if a == nil {
				continue
			}
			if r == nil {
				r = &run{ledger: replan.NewLedger(&graph.Graph{}), flights: map[int]*runningAction{}}
			}
			t.Log(step.Info, "waiting for an operation that is already running", "key", a.OperationKey, "node", a.OnNode)
			r.flights[r.ledger.Inherit(a)] = &runningAction{action: a, key: key, began: t.Now.Mono, inherited: true}
		}
	}
	t.overdue = overdue
	return r
}

// pendingRecords yields a node's pending one-shot operations, each with its <lrm_resource>.
func pendingRecords(state *etree.Element) iter.Seq2[*etree.Element, *etree.Element] {
	return func(yield func(rsc, record *etree.Element) bool) {
		for rsc := range document.All(state, "lrm_resource") {
			for record := range document.Children(rsc, "lrm_rsc_op") {
				if history.IsPending(record) && document.Get(record, "interval") == "0" && !yield(rsc, record) {
					return
				}
			}
		}
	}
}

// actionOf reconstructs a graph action from the record of a pending operation. It returns nil if no online
// controller could report the operation's result.
func (t *transitions) actionOf(state, resource, record *etree.Element) *graph.Action {
	rsc, agent := document.ID(resource), history.AgentOf(resource)
	a := &graph.Action{
		Kind:         graph.RscOp,
		Operation:    document.Get(record, "operation"),
		OperationKey: document.Get(record, "operation_key"),
		OnNode:       document.Get(state, "uname"),
		OnNodeUUID:   document.ID(state),
		Primitive:    &graph.Primitive{ID: rsc, Class: agent.Class, Provider: agent.Provider, Type: agent.Type},
	}
	failedToConnect := func(n *peer.Node) bool {
		last := history.Last(t.HistoryOf(n.UUID(), a.OnNode))
		return document.Get(last, "operation") == "start" && !history.IsPending(last) && document.Get(last, "rc-code") != "0"
	}
	if holders := slices.DeleteFunc(t.Holders(a.OnNode), failedToConnect); len(holders) > 0 {
		a.RouterNode = holders[0].Name
	}
	if n := nodeOf(t.Cluster, a); n == nil || !n.Online() {
		return nil
	}
	for _, name := range []string{"migrate_source", "migrate_target"} {
		if node := document.Get(record, name); node != "" {
			a.Attributes = append(a.Attributes, graph.Attr{Name: "CRM_meta_" + name, Value: node})
		}
	}
	if c := t.unpacked.cluster(); c != nil {
		if r := c.FindResource(status.StripInstance(rsc), status.MatchBasename); r != nil {
			meta := c.OpMeta(r, c.FindNode(a.OnNode), a.Operation, 0, r.Operation(a.Operation, 0, true))
			a.Attributes = append(a.Attributes,
				graph.Attr{Name: "CRM_meta_timeout", Value: meta["timeout"]},
				graph.Attr{Name: "CRM_meta_start_delay", Value: meta["start-delay"]})
		}
	}
	return a
}

// finishInheritedOps stops waiting for the inherited operations that are no longer pending.
func (t *transitions) finishInheritedOps() {
	r := t.run
	if r == nil {
		return
	}
	var ended []int
	for id, f := range r.flights {
		if f.inherited && !t.stillPending(f) {
			ended = append(ended, id)
		}
	}
	slices.Sort(ended)
	for _, id := range ended {
		t.invalidate("an operation that began before this transition has ended: " + r.flights[id].action.OperationKey)
		t.confirm(id, true, false, true)
	}
}

func (t *transitions) stillPending(f *runningAction) bool {
	records := t.HistoryOf(f.action.OnNodeUUID, f.action.Primitive.ID)
	return slices.ContainsFunc(slices.Collect(document.Children(records, "lrm_rsc_op")), func(record *etree.Element) bool {
		key, _ := graph.ParseKey(document.Get(record, "transition-key"))
		return history.IsPending(record) && key == f.key
	})
}

// mayBeQueued reports whether an action that has no result yet may still be queued in the executor, or may still be
// running within its timeout. The timeout begins only when the action's agent starts.
//
// Each operation ends within its timeout, so a busy executor reports results regularly. An action is overdue only if
// the executor has been silent for longer than the longest timeout among its operations. No action waits forever,
// because the executor runs queued operations in order. The result may also be held up while the ring forms again, which
// can take longer than cluster-delay if the ring's timeouts are long.
func (t *transitions) mayBeQueued(r *run, f *runningAction) bool {
	if n := nodeOf(t.Cluster, f.action); f.action.Kind != graph.RscOp || n == nil || !n.Online() {
		return false
	}
	var others []*runningAction
	for o := range maps.Values(r.flights) {
		if o.action.Kind == graph.RscOp && o.action.OnNode == f.action.OnNode {
			others = append(others, o)
		}
	}
	since, longest := f.began, f.longestSilence()
	for _, o := range others {
		since = min(since, o.began)
		longest = max(longest, o.longestSilence())
	}
	for _, record := range pendingRecords(t.NodeState(f.action.OnNodeUUID)) {
		longest = max(longest, history.LongestTimeout(record))
	}
	since = max(since, t.progress[f.action.OnNode])
	return t.Now.Mono < since+longest+queueSlack+t.Timeouts.Reform()
}

// longestSilence returns the longest time that can pass before the executor reports a result for the action.
func (f *runningAction) longestSilence() time.Duration {
	return lrmd.Op{Action: f.action.Operation, Timeout: f.timeout()}.LongestRun()
}

// noteSubmission restarts the timeouts of a node's actions when the node writes a pending record for one of them. The
// node writes that record each time it submits the operation to its executor, including when it resubmits an
// operation that the executor has lost. Each attempt thus gets the whole timeout. The node limits the number of
// attempts.
func (t *transitions) noteSubmission(key graph.Key) {
	if t.run == nil {
		return
	}
	for _, f := range t.run.flights { // at most one matches
		if f.key == key && f.action.Kind == graph.RscOp {
			t.noteProgress(f.action.OnNode)
		}
	}
}
