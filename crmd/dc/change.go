// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// onStatusChanged handles changes in the status of nodes.
func (t *transitions) onStatusChanged(diffs []view.Difference) {
	for _, diff := range diffs {
		expected := t.writer.isDeleting(diff.UUID)
		for i, o := range diff.Ops {
			t.onRecord(diff.UUID, diff.Resources[i], o)
		}
		if diff.Connected {
			// The connection's start may have been recorded long before, for example if its holder has rejoined since.
			t.schedule("remote node " + diff.UUID + " is up")
		}
		for _, id := range diff.GoneOps {
			switch {
			case t.isExpectedRemoval(diff.UUID, id):
			case !expected:
				t.invalidate("resource operation removal: " + id.Record)
			case !t.writer.isErasing(diff.UUID):
				// The DC is deleting part of this node's status. However, this operation record might have been removed
				// by someone else, so run the scheduler to be safe.
				t.schedule("resource operation removal: " + id.Record)
			}
		}
		for _, name := range diff.Attrs {
			t.alertAttribute(diff.UUID, name)
			if !t.isWritingFailure(diff.UUID, name) && t.isWatchedAttr(name) {
				t.schedule("transient attribute change: " + name)
			}
		}
		for _, name := range diff.GoneAttrs {
			t.alertAttribute(diff.UUID, name)
		}
		if i := slices.IndexFunc(diff.GoneAttrs, t.isWatchedAttr); i >= 0 && !expected {
			t.schedule("transient attribute removal: " + diff.GoneAttrs[i])
		}
		if slices.Contains(diff.GoneAttrs, "maintenance") {
			// The DC deletes this attribute when its node is lost, which allows the node to be fenced.
			t.schedule("transient attribute removal: maintenance")
		}
		if slices.Contains(diff.GoneAttrs, view.UnfencedAttr) && !expected {
			// The attribute that records an unfencing disappears when a remote node reboots. Abort the current
			// graph, because it might start resources on that node without unfencing the node first.
			t.invalidate("the attribute that marks a node as unfenced was removed")
		}
	}
	t.finishInheritedOps()
}

// alertAttribute notifies alert agents that an attribute was set or deleted. The DC does this for all
// nodes.
func (t *transitions) alertAttribute(uuid, name string) {
	if document.Child(document.Section(t.Root, "alerts"), "alert") == nil || strings.HasPrefix(name, status.ProofPrefix) {
		return
	}
	id, _ := strconv.ParseUint(uuid, 10, 32) // 0 for a remote node
	node := cmp.Or(attrs.NodeName(t.Root, uuid), uuid)
	found := attrs.Find(t.Root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: uuid, Name: name})
	if len(found) == 0 {
		t.Tell(alerts.AttributeEvent(node, uint32(id), name, ""))
	}
	for _, nv := range found {
		t.Tell(alerts.AttributeEvent(node, uint32(id), name, document.Get(nv, "value")))
	}
}

// isWatchedAttr reports whether the scheduler's decisions can depend on a node
// attribute. Monitoring agents update their attributes often, and usually no rule refers
// to those attributes.
func (t *transitions) isWatchedAttr(attribute string) bool {
	if t.watched == nil {
		if t.Root == nil {
			return true
		}
		t.watched = status.Watches(t.Root)
	}
	return t.watched(attribute)
}

// onRecord handles a new or changed lrm_rsc_op.
func (t *transitions) onRecord(uuid, rsc string, o *etree.Element) {
	status, _ := strconv.Atoi(document.Get(o, "op-status"))
	key, err := graph.ParseKey(document.Get(o, "transition-key"))
	if status == -1 {
		t.noteSubmission(key)
		if document.Get(o, "interval") != "0" {
			t.onPendingMonitor(key, document.ID(o))
		}
		return
	}
	if document.Get(o, "transition-key") == "" {
		return
	}
	if err != nil {
		t.abort("a resource history entry has a malformed transition key: " + document.ID(o))
		return
	}
	if document.Get(o, "interval") == "0" && document.ID(o) == rsc+"_last_failure_0" {
		return // Skip this copy of the result, which also appears in the record RSC_last_0.
	}
	rc, _ := strconv.Atoi(document.Get(o, "rc-code"))
	opKey := document.Get(o, "operation_key")
	ev := event{
		uuid: uuid, rsc: rsc, opKey: opKey, key: key, rc: normalizeExitCode(rc), status: status,
		interval: document.Get(o, "interval"), refresh: document.Get(o, "crm-debug-origin") == string(history.OriginRefresh),
		timeout: document.Get(o, "crm-debug-origin") == string(history.OriginTimeout), call: document.Get(o, "call-id"),
	}
	if _, op, _, err := graph.ParseOpKey(opKey); err == nil {
		ev.op = op
	}
	t.reprobes.noteResult(ev)
	t.onEvent(ev)
}

// onPendingMonitor handles the pending record of a recurring monitor. It requests a scheduler run if the record has
// arrived too late for the latest plan.
//
// Transitions do not wait for a monitor that has a start delay, so the monitor's record can arrive after the next plan
// has been made. That plan does not know of the monitor and cannot cancel it, for example at the beginning of
// maintenance. The record counts as late if the transition that ordered the monitor is outdated.
//
// When onPendingMonitor requests a scheduler run, it does not mark any transition as outdated. The scheduler may order
// the same monitor again, for example if the node's clock is far behind. If the new pending record counted as late too,
// the DC would run the scheduler in an endless loop.
func (t *transitions) onPendingMonitor(key graph.Key, record string) {
	r, id := t.findAction(key)
	isAwaited := r != nil && r.ledger.State(id) < replan.Done
	if !isAwaited && (key.UUID != t.uuid || key.TransitionID <= t.outdated) {
		t.requestRun("a monitor from an earlier transition was recorded late: " + record)
	}
}

// An event is the result of one resource operation, as recorded in the CIB.
type event struct {
	uuid, rsc, opKey, op, interval, call string
	key                                  graph.Key
	rc, status                           int
	refresh, timeout                     bool
}

func (e *event) failed() bool { return e.rc != e.key.TargetRC || (e.status > 1) }

func (e *event) isProbe() bool { return e.op == "monitor" && e.interval == "0" }

// isActiveProbe reports whether the event is a probe that found its resource running. Such a
// result makes the current transition graph outdated, but is not a failure.
func (e *event) isActiveProbe() bool {
	const running, promoted = 0, 8
	return e.isProbe() && e.status == 0 && (e.rc == running || e.rc == promoted)
}

// normalizeExitCode maps a degraded exit code to the corresponding successful one.
func normalizeExitCode(rc int) int {
	switch rc {
	case 190:
		return 0
	case 191:
		return 8
	}
	return rc
}

func (t *transitions) onEvent(e event) {
	r, id := t.findAction(e.key)
	if r == nil && e.interval == "0" && !e.timeout && !e.refresh {
		// The executor has finished an operation that this DC did not request. The DC's own actions may have been
		// queued behind that operation, so restart their timeouts.
		t.noteProgress(attrs.NodeName(t.Root, e.uuid))
	}
	if e.isProbe() && e.failed() {
		t.forgetIdleGuest(e.rsc)
	}
	switch {
	case e.timeout:
		return // written by the DC itself
	case e.refresh:
		// A node reports its results again when it joins or when its executor restarts. Do not count such a result
		// as a new failure. However, if an action is still waiting for the result, confirm that action.
		if r != nil && r.flights[id] != nil {
			t.confirm(id, e.failed(), false, false)
		}
		t.invalidate("history refreshed: " + e.opKey)
	case e.key.TransitionID == -1:
		t.noteFailure(e, false)
		t.onUnexpectedResult("unexpected event: ", e)
	case r != nil && r.ledger.State(id) >= replan.Done && !r.isLateFailure(id, e):
		t.onRepeatedResult(r, id, e)
	case r != nil && r.ledger.State(id) < replan.Done:
		t.onActionResult(r, id, e)
	case e.key.UUID != t.uuid:
		t.noteFailure(e, false)
		t.onUnexpectedResult("foreign event: ", e)
		if e.interval == "0" && t.computing != 0 {
			// Cancel the scheduler run in progress, because its input still shows this operation as pending.
			t.invalidate("foreign event: " + e.opKey)
		}
	default:
		t.noteFailure(e, false)
		t.onUnexpectedResult("old event: ", e)
		if e.interval == "0" && e.failed() && t.computing != 0 {
			// Cancel the scheduler run in progress, which does not know of this failure. Its plan might repeat the
			// operation and then continue as if nothing had failed.
			t.invalidate("old event: " + e.opKey)
		}
	}
}

// isLateFailure reports whether the event e is a failure that has arrived after the DC stopped waiting for the
// action's result. Only non-recurring actions count. The DC stops waiting if, for example, the controller that ran
// the action restarts.
func (r *run) isLateFailure(id int, e event) bool {
	_, hasResult := r.results[id]
	return !hasResult && e.interval == "0" && e.failed()
}

// onUnexpectedResult requests a scheduler run for a result that no action is waiting for.
func (t *transitions) onUnexpectedResult(what string, e event) {
	if e.interval != "0" {
		what = "change in recurring result: "
	}
	// A recurring monitor fails at most once per interval, so backoff is needed only if the interval is short.
	repeatedFailure := e.failed() && !e.isActiveProbe() && history.Millis(e.interval) < time.Second
	// If node A takes over a remote node's connection from node B, node B stops its connection resource without a
	// command from the DC. The DC must react to such a stop with backoff. Otherwise, with fencing disabled, the two
	// sides of a network split would take the connection from each other in a tight loop.
	ownStop := e.op == "stop" && e.key.TransitionID == -1
	if repeatedFailure || ownStop {
		t.abortWithBackoff(e.opKey+" "+e.uuid, what+e.opKey)
		return
	}
	if e.failed() {
		t.invalidateIfAffordable(what + e.opKey) // A plan that has missed the failure could start a dependent.
		return
	}
	t.abort(what + e.opKey)
}

// onRepeatedResult handles another result for an action whose first result has already been confirmed. It ignores the
// result unless a recurring operation's outcome has changed. A changed outcome is treated as an unexpected result.
func (t *transitions) onRepeatedResult(r *run, id int, e event) {
	if e.interval != "0" && !e.sameAs(r.results[id]) {
		r.results[id] = e
		t.noteFailure(e, false)
		t.onUnexpectedResult("", e)
	}
}

func (e *event) sameAs(o event) bool { return e.rc == o.rc && e.status == o.status && e.call == o.call }

// onActionResult confirms an action of the current transition with the result of its
// operation.
func (t *transitions) onActionResult(r *run, id int, e event) {
	a := r.actions[id]
	// The graph was planned on the assumption that each probe returns its expected result. Any
	// other probe result therefore counts as a failure, even with on-fail=ignore.
	canFail := a.Attr("CRM_meta_on_fail") == "ignore" && !e.isProbe()
	level, verdict := step.Info, "confirmed"
	if e.failed() {
		level, verdict = step.Warn, "failed"
	}
	t.Log(level, "Transition "+strconv.Itoa(r.id)+" action "+strconv.Itoa(id)+" ("+e.opKey+" on "+a.OnNode+") "+verdict,
		"rc", e.rc, "target_rc", e.key.TargetRC, "op_status", e.status, "call_id", e.call)
	r.results[id] = e
	if e.failed() && e.isActiveProbe() {
		t.abort(e.opKey + " failed")
	} else if e.failed() {
		t.abortWithBackoff(e.opKey+" "+e.uuid, e.opKey+" failed")
		if e.isProbe() {
			t.failedProbes[failedProbe{node: e.uuid, resource: e.rsc, key: e.key.String()}] = t.Now.Mono
		}
	}
	switch {
	case !a.OfConnection() || a.Operation != "start" || e.failed():
	case a.Attr("CRM_meta_container") != "":
		t.invalidate("guest node " + e.rsc + " is up, and must be probed before any resource starts there")
	default:
		t.schedule("remote node " + e.rsc + " is up")
	}
	t.confirm(id, e.failed(), canFail, false)
	t.noteFailure(e, canFail)
}

// noteFailure updates the fail count if a result is not the expected one.
func (t *transitions) noteFailure(e event, ignore bool) {
	if !e.failed() {
		return
	}
	name := attrs.NodeName(t.Root, e.uuid)
	if name == "" {
		return
	}
	_, op, ms, err := graph.ParseOpKey(e.opKey)
	if err != nil {
		return
	}
	t.countFailure(e.uuid, name, e.rsc, op, history.Millis(strconv.Itoa(int(ms))), ignore)
}
