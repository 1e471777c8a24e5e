// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// IsDegraded reports whether a history entry shows that a recurring monitor has found the resource in the expected role, but
// degraded. The result is shown like a failure, but causes no recovery.
func IsDegraded(op *etree.Element) bool {
	if HistoryInterval(op) == 0 || ExecStatus(intAttr(op, "op-status", int(ExecError))) != ExecDone {
		return false
	}
	exit, target := ExitCode(intAttr(op, "rc-code", 0)), ExitCode(TargetRC(op))
	return exit == ExitDegraded && target == ExitOK || exit == ExitDegradedPromoted && target == ExitPromoted
}

// confirmsStopped reports whether the entry is the expected result of a recurring monitor with role=Stopped.
func (h *entry) confirmsStopped() bool {
	return h.intervalMS > 0 && h.status == ExecDone && h.exit == ExitNotRunning && h.target == ExitNotRunning
}

// followsOngoingFailure reports whether another monitor of the same resource failed before this entry was recorded
// and is still failing. If so, the success in this entry must not cancel the resource's recovery, because the
// failing monitor will not report its failure again. For compatibility, the result is always false for a CIB that
// comes from Pacemaker.
func (h *entry) followsOngoingFailure() bool {
	if !h.c.IsRunByQuorate() {
		return false
	}
	for op := range document.Children(h.xml.Parent(), "lrm_rsc_op") {
		if HistoryInterval(op) == 0 || historyKey(op) == h.key || NewerOp(h.xml, op) <= 0 {
			continue
		}
		if other, ok := h.c.newEntry(h.r, h.n, op); ok && other.isOngoingFailure() {
			return true
		}
	}
	return false
}

// isOngoingFailure reports whether the entry is a failure of a configured monitor and is still that monitor's
// latest result. The result is false if the on-fail policy is to ignore the failure.
func (h *entry) isOngoingFailure() bool {
	if h.status == ExecPending || h.status == ExecDone && h.exit == h.target || IsDegraded(h.xml) || h.isSuperseded() {
		return false
	}
	latest := document.ChildWith(h.xml.Parent(), "lrm_rsc_op", "id", h.key)
	if latest != nil && !isPendingEntry(latest) && NewerOp(latest, h.xml) > 0 || h.r.Operation(h.task, h.intervalMS, false) == nil {
		return false
	}
	policy, _ := h.failurePolicy()
	return policy != OnFailIgnore
}
