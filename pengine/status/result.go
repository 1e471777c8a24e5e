// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// historyKey returns the operation key of a history entry.
func historyKey(op *etree.Element) string {
	if k, ok := document.Lookup(op, "operation_key"); ok {
		return k
	}
	return document.ID(op)
}

func isProbeEntry(op *etree.Element) bool {
	return IsProbe(document.Get(op, "operation"), uintAttr(op, "interval"))
}

// isMaskedProbeFailure reports whether an entry is a probe that failed only because the
// resource cannot run on the node, for example because its agent is not installed.
func isMaskedProbeFailure(op *etree.Element) bool {
	if !isProbeEntry(op) {
		return false
	}
	rc := ExitCode(intAttr(op, "rc-code", 0))
	return rc == ExitNotInstalled || rc == ExitInvalidParam ||
		ExecStatus(intAttr(op, "op-status", -2)) == ExecNotInstalled
}

func (h *entry) isMasked() bool { return !h.r.InBundle() && isMaskedProbeFailure(h.xml) }

// newEntry parses a history entry. If the entry should be ignored, ok is false.
func (c *Cluster) newEntry(r *Resource, n *Node, op *etree.Element) (h entry, ok bool) {
	h = entry{
		c:          c,
		r:          r,
		n:          n,
		xml:        op,
		id:         document.ID(op),
		task:       document.Get(op, "operation"),
		intervalMS: uintAttr(op, "interval"),
	}
	if h.id == "" || h.task == "" {
		c.errorf("ignoring resource history entry '%s' for %s on %s without id or operation", h.id, r.ID, n.Name)
		return h, false
	}
	switch h.task {
	case "monitor", "start", "stop", "promote", "demote", "migrate_to", "migrate_from", "asyncmon":
	default:
		// Ignore any other action, unless it is recurring. A recurring action is treated like a monitor, whatever its
		// name is. If the CIB comes from Pacemaker, ignore the action even if it is recurring, as Pacemaker 3 does.
		if h.intervalMS == 0 || !c.IsRunByQuorate() {
			return h, false
		}
	}
	h.status = ExecStatus(intAttr(op, "op-status", -99))
	h.exit = ExitCode(intAttr(op, "rc-code", -1))
	if h.status < ExecPending || h.status > ExecNoSecrets || h.status == ExecCancelled || h.exit < 0 || h.exit > 255 {
		c.errorf("ignoring resource history entry %s for %s on %s with invalid result", h.id, r.ID, n.Name)
		return h, false
	}
	h.target = ExitCode(TargetRC(op))
	h.key = historyKey(op)
	h.callID = intAttr(op, "call-id", 0)
	return h, true
}

// unpackOp updates the resource's state from one history entry.
func (c *Cluster) unpackOp(r *Resource, n *Node, op *etree.Element, lastFailure **etree.Element, onFail *OnFail) {
	h, ok := c.newEntry(r, n, op)
	if !ok {
		return
	}
	if h.task == "start" && r.Is(IsConnection) && h.status != ExecPending && h.exit != ExitOK {
		r.Set(ConnectFailed)
	}
	if h.followsRecoveryFrom(*lastFailure) {
		h.clearFailures(onFail)
	}
	if h.inheritsPromotedRole() {
		r.Role = RolePromoted
	} else if r.Role == RolePromoted && h.beganUnpromoted() {
		r.Role = RoleUnpromoted
	}
	expired := h.checkExpiry()
	if h.confirmsStopped() && h.followsOngoingFailure() {
		return // Another monitor has found the resource, and will not report that again.
	}
	old := h.exit
	h.remap(onFail, expired)
	if expired && h.handleExpiredFailure(old, lastFailure, onFail) {
		return
	}
	if h.isMasked() {
		h.handleMaskedProbe(*lastFailure, onFail)
		return
	}
	parent := r
	if !r.Is(Unique) {
		parent = r.Top(false)
	}
	switch h.status {
	case ExecPending:
		h.handlePending(*lastFailure)
		return
	case ExecDone:
		h.handleSuccess(h.exit, *lastFailure, onFail)
		return
	case ExecNotInstalled:
		strategy, role := h.failurePolicy()
		if strategy == OnFailIgnore {
			*onFail = OnFailBan
		}
		parent.Ban(n, -Infinity, "the agent is not installed")
		h.handleFailure(strategy, role, lastFailure, onFail)
		return
	case ExecNotConnected:
		if n.Remote && n.Connection != nil && n.Connection.Is(Managed) {
			n.Connection.Set(Failed | StopIfFailed)
		}
	}
	strategy, role := h.failurePolicy()
	if strategy == OnFailIgnore || strategy == OnFailRestartContainer && h.task == "stop" {
		h.handleSuccess(h.target, *lastFailure, onFail)
		r.Set(IgnoreFailure)
		h.recordFailure()
		if strategy == OnFailRestartContainer && *onFail <= OnFailRestart {
			*onFail = strategy
		}
		return
	}
	h.handleFailure(strategy, role, lastFailure, onFail)
	switch h.status {
	case ExecErrorHard:
		parent.Ban(n, -Infinity, "operation "+h.id+" failed with a hard error: "+h.exit.String())
	case ExecErrorFatal:
		parent.Ban(nil, -Infinity, "operation "+h.id+" failed with a fatal error: "+h.exit.String())
	}
}

// inheritsPromotedRole reports whether this entry shows that the instance was already promoted
// when the operation began, and is still promoted now. It returns false for a stop, which
// [showsFailedDemotion] handles.
//
// The role in a last_failure entry can be out of date, because that entry stays in the history
// after a later demotion. It is therefore trusted only if the history has no other result.
func (h *entry) inheritsPromotedRole() bool {
	if Annotation(h.xml, RoleAttr) != RolePromoted.String() || h.task == "stop" || !h.r.Top(false).Is(Promotable) {
		return false
	}
	if !strings.HasSuffix(h.id, "_last_failure_0") {
		return true
	}
	last := document.ChildWith(h.xml.Parent(), "lrm_rsc_op", "id", h.historyID()+"_last_0")
	return last == nil || isPendingEntry(last) && isProbeEntry(last)
}

// beganUnpromoted reports whether this entry proves that the instance was not promoted when the entry's operation
// began. The proof is the absence of [RoleAttr] in the entry of a start, stop, reload or simulated failure. Entries
// from Pacemaker or from release 70c3bf3 prove nothing, because they never have that attribute.
//
// The proof is needed to override older entries that still show the promoted role. For
// example, the entry of a monitor for the promoted role stays in the history even after the
// entries of a later demotion and stop have been overwritten.
func (h *entry) beganUnpromoted() bool {
	if h.intervalMS > 0 || Annotation(h.xml, SequenceAttr) == "" || Annotation(h.xml, RoleAttr) != "" {
		return false
	}
	isReload := h.task == "monitor" && h.target == ExitOK
	recordsRole := isReload || h.task == "start" || h.task == "stop" || h.task == "asyncmon"
	// All results of a recurring monitor have the same call ID. A monitor result can therefore be newer than this
	// entry and yet be sorted before it. Check whether such a newer result shows that the instance is promoted.
	return recordsRole && !WasSeenPromotedAfter(h.xml, document.Children(h.xml.Parent(), "lrm_rsc_op"))
}

// failurePolicy returns the on-fail policy of the entry's operation, and the role that the
// resource should have after the operation fails.
func (h *entry) failurePolicy() (OnFail, Role) {
	op := h.r.Operation(h.task, h.intervalMS, true)
	meta := h.c.OpMeta(h.r, h.n, h.task, h.intervalMS, op)
	f := h.c.OnFailOf(h.r, h.task, h.intervalMS, meta)
	if _, asked := meta["on-fail"]; f == OnFailFence && !asked && h.isStopOfNeverActive() && !h.isFaultOfFewNodes() {
		h.c.warnf("%s failed to stop on %s but was never active there; blocking it instead of fencing the node "+
			"(check that the software it needs is installed)", h.r.ID, h.n.Name)
		f = OnFailBlock
	}
	if f == OnFailIgnore && isProbeEntry(h.xml) && h.target == ExitNotRunning && h.c.IsRunByQuorate() {
		h.c.warnf("on-fail=ignore has no effect on the failed probe of %s on %s, because the resource may be running there",
			h.r.ID, h.n.Name)
		f = OnFailRestart
	}
	return f, h.r.RoleAfterFailure(h.task, f)
}

// setActive sets the resource's role to Started, or to Unpromoted if it is promotable.
func (r *Resource) setActive() {
	if r.Top(false).Is(Promotable) {
		r.Role = RoleUnpromoted
	} else {
		r.Role = RoleStarted
	}
}

// recordFailure adds the entry to the cluster's failed operations unless it is already listed.
func (h *entry) recordFailure() {
	if !h.n.Online {
		return
	}
	for _, f := range h.c.Failed {
		if f.Key == h.key && f.Node == h.n {
			return
		}
	}
	h.c.Failed = append(h.c.Failed, &FailedOp{
		XML:        h.xml,
		Node:       h.n,
		Rsc:        h.r,
		Key:        h.key,
		Task:       h.task,
		IntervalMS: h.intervalMS,
		CallID:     h.callID,
		Exit:       ExitCode(intAttr(h.xml, "rc-code", 0)),
		Status:     ExecStatus(intAttr(h.xml, "op-status", 0)),
		Reason:     document.Get(h.xml, "exit-reason"),
	})
}

// handleFailure updates the resource's state after a failure that is not ignored.
func (h *entry) handleFailure(strategy OnFail, role Role, lastFailure **etree.Element, onFail *OnFail) {
	r := h.r
	*lastFailure = h.xml
	if h.c.Options.SymmetricCluster || h.exit != ExitNotInstalled {
		h.recordFailure()
	}
	*onFail = max(*onFail, strategy)
	if h.task == "stop" {
		r.Ban(h.n, -Infinity, "the resource failed to stop on this node")
	}
	h.applyFailedState(strategy)
	if role != RoleStarted && r.NextRole < role {
		r.SetNextRole(role, "failure")
	}
	if role == RoleStopped {
		b := r
		if top := r.Top(false); r.Parent != nil && top.IsAnonymousClone() {
			b = top
		}
		b.banEverywhere("operation " + h.id + " failed with on-fail=stop")
	}
}

// applyFailedState sets the resource's role after a failed operation. It assumes that the operation
// may have taken effect, so a failed promotion counts as promoted. After a failed migration, the
// resource may also be active on the other node.
func (h *entry) applyFailedState(strategy OnFail) {
	r := h.r
	switch h.task {
	case "migrate_to":
		h.handleMigrateToFailure()
	case "migrate_from":
		h.handleMigrateFromFailure()
	case "promote":
		r.Role = RolePromoted
	case "demote":
		switch {
		case strategy == OnFailBlock:
			r.Role = RolePromoted
			r.SetNextRole(RoleStopped, "demote with on-fail=block")
		case h.exit == ExitNotRunning:
			r.Role = RoleStopped
		case !r.Is(Managed) || h.n.Maintenance:
			// The cluster cannot stop the instance, so assume that the instance is still promoted.
			r.Role = RolePromoted
		default:
			r.Role = RoleUnpromoted
		}
	}
	if isProbeEntry(h.xml) && h.exit == ExitNotInstalled {
		r.Role = RoleStopped
	} else if r.Role < RoleStarted {
		r.setActive()
	}
	if (isProbeEntry(h.xml) || h.task == "stop") && r.Role != RoleStopped && !h.n.Online {
		r.Set(UnconfirmedOnLostNode)
	}
}

// blockIfCannotFence blocks a resource whose stop has failed on a node that cannot be fenced.
func (h *entry) blockIfCannotFence() {
	if h.task == "stop" && !h.c.CanFence(h.n) {
		h.r.Clear(Managed)
		h.r.Set(Blocked)
	}
}

// remap normalizes the entry's exit code and execution status, taking the expected result into
// account.
func (h *entry) remap(onFail *OnFail, expired bool) {
	orig := h.exit
	switch h.exit {
	case ExitDegraded:
		h.exit = ExitOK
	case ExitDegradedPromoted:
		h.exit = ExitPromoted
	}
	if h.exit != orig && !expired && (!h.n.Shutdown || h.n.Online) {
		h.recordFailure()
	}
	if h.isMasked() && (h.status != ExecDone || h.exit != ExitNotRunning) {
		h.status, h.exit = ExecDone, ExitNotRunning
	}
	switch h.status {
	case ExecDone, ExecError:
	case ExecNoFenceDevice, ExecNoSecrets:
		h.status = ExecErrorHard
		return
	default:
		return
	}
	switch {
	case h.target < 0:
		h.status = ExecError
	case h.exit == h.target:
		h.status = ExecDone
	default:
		h.status = ExecError
	}
	h.remapExit(onFail, expired)
}

func (h *entry) remapExit(onFail *OnFail, expired bool) {
	probe := isProbeEntry(h.xml)
	switch h.exit {
	case ExitOK:
		if probe && (h.target == ExitNotRunning || h.target == ExitPromoted && h.c.IsRunByQuorate()) {
			h.status = ExecDone
		}
	case ExitNotRunning:
		if probe || h.target == h.exit || !h.r.Is(Managed) {
			h.status = ExecDone
			h.r.Role = RoleStopped
			*onFail = OnFailIgnore
			h.r.SetNextRole(RoleUnknown, "not running")
		}
	case ExitPromoted:
		if probe && h.exit != h.target {
			h.status = ExecDone
		}
		if !expired || h.exit == h.target {
			h.r.Role = RolePromoted
		}
	case ExitFailedPromoted:
		if !expired {
			h.r.Role = RolePromoted
		}
		h.status = ExecError
	case ExitNotConfigured:
		h.status = ExecErrorFatal
	case ExitUnimplemented, ExitNotInstalled, ExitInvalidParam, ExitInsufficientPriv:
		if h.exit == ExitUnimplemented && h.intervalMS > 0 {
			h.status = ExecNotSupported
			return
		}
		if !expired {
			h.blockIfCannotFence()
		}
		h.status = ExecErrorHard
	default:
		if h.status == ExecDone {
			h.status = ExecError
		}
	}
}

// handleMaskedProbe bans the resource from a node after a probe has shown that the resource cannot
// run there.
func (h *entry) handleMaskedProbe(lastFailure *etree.Element, onFail *OnFail) {
	b := h.r
	if !b.Is(Unique) {
		b = b.Top(false)
	}
	h.handleSuccess(h.target, lastFailure, onFail)
	h.recordFailure()
	b.Ban(h.n, -Infinity,
		"the probe showed that the resource cannot run on this node: "+ExitCode(intAttr(h.xml, "rc-code", 0)).String())
}

// handleSuccess updates the resource's state after an operation that succeeded or whose failure is
// ignored.
func (h *entry) handleSuccess(exit ExitCode, lastFailure *etree.Element, onFail *OnFail) {
	r, clear := h.r, false
	switch {
	case exit == ExitNotInstalled || h.isMasked():
		r.Role = RoleStopped
	case exit == ExitNotRunning:
		clear = true
	case h.task == "monitor" || h.intervalMS > 0:
		clear = lastFailure != nil && h.key == historyKey(lastFailure) && !h.followsOngoingFailure()
		if r.Role < RoleStarted {
			r.setActive()
		}
	case h.task == "start" && Annotation(h.xml, RoleAttr) == RolePromoted.String():
		r.Role, clear = RolePromoted, true // this entry is a reload, which the history records as a start
	case h.task == "start" || h.task == "migrate_from":
		r.Role, clear = RoleStarted, true
	case h.task == "stop":
		r.Role, clear = RoleStopped, true
	case h.task == "promote":
		r.Role, clear = RolePromoted, true
	case h.task == "demote":
		clear = *onFail == OnFailDemote
		r.Role = RoleUnpromoted
	case h.task == "migrate_to":
		h.handleMigrateToSuccess()
	case r.Role < RoleStarted:
		r.setActive()
	}
	if clear {
		h.clearFailures(onFail)
	}
}

// clearFailures is called when the resource has been recovered. It resets the on-fail policy of the earlier failures.
// Policies that keep the resource off the node, such as a ban, stay in force.
func (h *entry) clearFailures(onFail *OnFail) {
	r := h.r
	switch *onFail {
	case OnFailStop, OnFailBan, OnFailStandby, OnFailFence:
	case OnFailResetRemote:
		if r.ReconnectMS == 0 {
			*onFail = OnFailIgnore
			r.SetNextRole(RoleUnknown, "clear past failures and reset remote")
		}
	default:
		*onFail = OnFailIgnore
		r.SetNextRole(RoleUnknown, "clear past failures")
	}
}

// handlePending updates the resource's state for an operation that is in progress.
func (h *entry) handlePending(lastFailure *etree.Element) {
	if h.failedSince(lastFailure) {
		return
	}
	r := h.r
	switch h.task {
	case "monitor":
		// A pending reload is recorded as a probe that expects to find the resource running.
		// Its entry has overwritten the entry of the start, so treat the resource as active.
		if h.intervalMS == 0 && h.target == ExitOK && h.c.IsRunByQuorate() {
			r.Set(ProbePending)
			if r.Role < RoleStarted {
				r.setActive()
			}
		}
	case "start":
		r.Set(StartPending)
		r.setActive()
	case "promote":
		r.Set(PromotePending)
		r.Role = RolePromoted
	case "stop":
		// The pending stop has overwritten the start in the history, but the resource
		// keeps running until the stop finishes. Schedule the stop again, so that
		// dependent actions and a node shutdown have something to wait for.
		if r.Role < RoleStarted {
			r.setActive()
		}
		h.c.requestStop(r, h.n)
	case "demote":
		// The instance remains promoted until the demotion finishes, regardless of older
		// entries.
		r.Set(DemotePending)
		r.Role = RolePromoted
	case "migrate_from":
		// A pending migrate_from means that the resource is starting on this node. The migrate_to entry on the
		// source node usually shows that already. Record the pending start here if that entry is missing or
		// outdated.
		if !h.isImpliedBySource() {
			r.Set(StartPending)
			r.setActive()
		}
	case "migrate_to":
		h.handlePendingMigrateTo()
	}
	if r.PendingAction == "" && !IsProbe(h.task, h.intervalMS) && IsRunning(h.xml.Parent(), h.xml) {
		r.PendingAction, r.PendingNode = h.task, h.n
	}
}

// IsRunning reports whether the operation in the history entry op has yet to return its first
// result. The history argument is the lrm_resource element that contains op.
//
// An entry can look pending although its operation has returned. If the first run of a
// recurring operation fails, the failure gets a separate entry, and the pending entry stays in
// the history. IsRunning returns false in that case.
func IsRunning(history, op *etree.Element) bool {
	failure := document.ChildWith(history, "lrm_rsc_op", "id", document.ID(history)+"_last_failure_0")
	hasFailed := failure != nil && HistoryInterval(op) > 0 &&
		document.Get(failure, "transition-key") == document.Get(op, "transition-key")
	return isPendingEntry(op) && !hasFailed
}

// failedSince reports whether the entry f records a newer failure of the same operation as this history entry.
func (h *entry) failedSince(f *etree.Element) bool {
	if f == nil || document.Get(f, "operation") != h.task || uintAttr(f, "interval") != h.intervalMS {
		return false
	}
	if order, known := compareSequence(f, h.xml); known {
		return order > 0
	}
	mine, ok1 := changedAt(h.xml)
	theirs, ok2 := changedAt(f)
	return ok1 && ok2 && theirs >= mine
}

// changedAt returns the time at which an entry's result last changed. An entry without a time is
// treated as the oldest.
func changedAt(op *etree.Element) (at int64, ok bool) {
	v, has := document.Lookup(op, "last-rc-change")
	if !has {
		return 0, true
	}
	return value.Int(v)
}

// FailedProbe looks for a failed probe that shows that the resource cannot run on the node. It returns the failed
// probe, or nil if there is none. An empty node name matches any node.
func (c *Cluster) FailedProbe(r *Resource, node string) *FailedOp {
	id := r.ID
	if top := r.Top(false); top.Variant == Clone {
		id = document.ID(top.ChildXML)
	}
	for _, f := range c.Failed {
		if !isMaskedProbeFailure(f.XML) {
			continue
		}
		on, has := document.Lookup(f.XML, "on_node")
		if !has || node != "" && !strings.EqualFold(on, node) {
			continue
		}
		if rsc, _, _, err := graph.ParseOpKey(historyKey(f.XML)); err == nil && rsc == id {
			return f
		}
	}
	return nil
}
