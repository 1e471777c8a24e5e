// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// checkExpiry reports whether the history entry is a failure that is older than its failure
// timeout. It also schedules the clearing of expired fail counts. A pending operation never
// expires.
func (h *entry) checkExpiry() bool {
	c, r := h.c, h.r
	if h.status == ExecNotInstalled || h.status == ExecPending {
		return false
	}
	isLast := strings.HasSuffix(h.id, "_last_failure_0")
	expired, clear := false, ""
	var unexpired Score
	if limit := h.failureTimeout(); limit > 0 {
		if ran, ok := h.resultTime(); ok {
			expired = !c.Now.Before(ran.Add(limit)) && !h.waitsForFencing() && !h.isStillFailing() && !h.demandsFencing()
			var last time.Time
			unexpired, last = c.FailCount(h.n, r, FailEffective, h.xml)
			due := last.Add(limit + time.Second)
			if last.IsZero() {
				due = time.Unix(0, 0).Add(limit + time.Second)
			}
			if unexpired != 0 && c.Now.Before(due) {
				c.recheck(due)
			} else if unexpired != 0 && c.isRecovering(r) {
				c.recheck(c.Now.Add(postponedExpiryInterval))
			} else if (isLast || h.status != ExecDone || h.exit != h.target) && c.IsRunByQuorate() {
				// A failed migration has no fail count, and a fail count can be lost with the status section.
				c.recheck(ran.Add(limit + time.Second))
			}
		}
	}
	if expired {
		if n, _ := c.FailCount(h.n, r, FailAll, h.xml); n != 0 {
			if unexpired == 0 {
				clear = "it expired"
			} else {
				expired = false
			}
		} else if isLast && r.ReconnectMS > 0 {
			clear = "reconnect interval is set"
		}
	}
	if !expired && isLast && h.isPastConnectionFailure() {
		expired, clear = true, "the remote node has been connected again"
	}
	if !expired && isLast && h.paramsChanged() {
		clear = "resource parameters have changed"
	}
	if clear != "" {
		c.addIntent(Intent{
			Kind:               IntentClearFailCount,
			Rsc:                r,
			Node:               h.n,
			Reason:             clear,
			AfterRemoteFencing: c.Options.FencingEnabled && r.ReconnectMS > 0,
		})
	}
	if expired && IsProbe(h.task, h.intervalMS) {
		switch h.exit {
		case ExitOK, ExitNotRunning, ExitPromoted, ExitDegraded, ExitDegradedPromoted:
			return false
		}
	}
	return expired
}

// postponedExpiryInterval is how often the scheduler checks whether a recovery has ended, so that its failure can expire.
const postponedExpiryInterval = 15 * time.Second

// isRecovering reports whether the controller lists a resource in [RecoveringAttr]. It is false for a connection with a
// reconnect_interval, because the expiry of that connection's failure is what begins its recovery.
func (c *Cluster) isRecovering(r *Resource) bool {
	return r.ReconnectMS == 0 && slices.Contains(strings.Fields(document.Get(c.statusXML, RecoveringAttr)), StripInstance(r.ID))
}

// resultTime returns the time from which the failure timeout of a history entry is measured.
//
// The entry of a one-shot operation records when the operation began, but the timeout is measured from when the
// operation ended. Otherwise, the failure of a slow operation could expire before it was even recorded. For
// compatibility, the timeout is measured from the recorded time if the CIB comes from Pacemaker.
func (h *entry) resultTime() (time.Time, bool) {
	at, ok := unixAttr(h.xml, "last-rc-change")
	if h.intervalMS == 0 && h.c.IsRunByQuorate() {
		at = at.Add((time.Duration(uintAttr(h.xml, "exec-time")) * time.Millisecond).Truncate(time.Second))
	}
	return at, ok
}

// demandsFencing reports whether the entry is a failure that still requires the node to be fenced. That is the
// case if a one-shot operation with on-fail=fence has failed and the resource has not been recovered since then.
//
// Such a failure must not expire, even if the fencing is delayed or keeps failing. Retrying a failed stop cannot
// replace the fencing, because the retry might not clean up what the failed operation left behind. For
// compatibility, the result is always false for a CIB that comes from Pacemaker.
func (h *entry) demandsFencing() bool {
	hasFailed := h.status != ExecDone || h.exit != h.target
	if !hasFailed || h.intervalMS > 0 || isProbeEntry(h.xml) || !h.c.IsRunByQuorate() || h.isSuperseded() || h.isStopOfNeverActive() {
		return false
	}
	strategy, _ := h.failurePolicy()
	return strategy == OnFailFence
}

// waitsForFencing reports whether the entry is a failure of a remote connection that must not expire until the
// remote node has been fenced. The result is false if the remote node has already been fenced or has shut down.
func (h *entry) waitsForFencing() bool {
	if h.r.ReconnectMS == 0 || !h.c.Options.FencingEnabled || h.intervalMS == 0 || h.task != "monitor" {
		return false
	}
	n := h.c.FindNode(h.r.ID)
	return n != nil && !n.RemoteFenced && !n.RemoteAbsent && !h.wasRestarted()
}

// wasRestarted reports whether a connection has been recovered after the failure in this entry. Only a recovery on the
// same cluster node counts. For compatibility, the result is always false for a CIB that comes from Pacemaker.
func (h *entry) wasRestarted() bool {
	last := document.ChildWith(h.xml.Parent(), "lrm_rsc_op", "id", h.historyID()+"_last_0")
	if last == nil || !h.c.IsRunByQuorate() {
		return false
	}
	restarted := document.Get(last, "operation") == "start" && NewerOp(last, h.xml) > 0
	return restarted || Annotation(last, RecoveredAttr) == failureID(h.xml)
}

// isStillFailing reports whether one of the resource's recurring operations is still failing on the node. Such an
// operation is still active, and its latest result is a failure. If so, the resource's failures must not expire. A
// recurring operation reports a result only when the result changes, so expiry would delete the only record of an
// ongoing failure.
//
// Pacemaker lets a failure expire even if the operation is still failing. For compatibility, the result is always
// false for a CIB that comes from Pacemaker.
func (h *entry) isStillFailing() bool {
	op := document.ChildWith(h.xml.Parent(), "lrm_rsc_op", "id", h.historyID()+"_last_failure_0")
	if op == nil || h.r.Is(InMaintenance) || h.n.Maintenance || !h.c.IsRunByQuorate() {
		return false
	}
	failure, ok := h.c.newEntry(h.r, h.n, op)
	if !ok || failure.intervalMS == 0 || failure.isSuperseded() && !failure.awaitsStopAfterDemotion() || namesItself(op, RecoveredAttr) {
		return false
	}
	latest := document.ChildWith(op.Parent(), "lrm_rsc_op", "id", failure.key)
	if isPendingEntry(latest) && document.Get(latest, "transition-key") == document.Get(op, "transition-key") {
		latest = nil // The operation failed on its first run, so no result has replaced its pending entry.
	}
	return (latest == nil || NewerOp(latest, op) <= 0) && h.r.Operation(failure.task, failure.intervalMS, false) != nil
}

// awaitsStopAfterDemotion reports whether the recovery from this failure is half done: the resource has been
// demoted, but still has to be stopped.
func (h *entry) awaitsStopAfterDemotion() bool {
	last := document.ChildWith(h.xml.Parent(), "lrm_rsc_op", "id", h.historyID()+"_last_0")
	strategy, _ := h.failurePolicy()
	isRecovered := Annotation(last, RecoveredAttr) == failureID(h.xml)
	return document.Get(last, "operation") == "demote" && strategy == OnFailRestart && !isRecovered
}

// paramsChanged reports whether the resource's configured parameters differ from those recorded in
// this history entry.
func (h *entry) paramsChanged() bool {
	if h.task != "start" && h.task != "monitor" {
		return false
	}
	if h.c.NeedsRemoteName(h.r) {
		h.c.ParamChecks = append([]ParamCheck{{Op: h.xml, Rsc: h.r, Node: h.n, LastFailure: true}}, h.c.ParamChecks...)
		return false
	}
	switch h.c.CompareDigest(h.r, h.xml, h.n).Result {
	case DigestChanged, DigestRestart:
		return true
	}
	return false
}

// handleExpiredFailure updates the resource's state for a failure whose failure timeout has passed.
// It returns false if the caller must still process the history entry as usual.
func (h *entry) handleExpiredFailure(old ExitCode, lastFailure **etree.Element, onFail *OnFail) bool {
	if h.isMasked() && old != h.target {
		if h.r.Role <= RoleStopped {
			h.r.Role = RoleUnknown
		}
		return true
	}
	if h.exit == h.target {
		return false
	}
	if h.intervalMS == 0 {
		h.keepEffectOfExpired(lastFailure, onFail)
		return true
	}
	if h.n.Online && !h.n.Unclean {
		if h.c.restarts == nil {
			h.c.restarts = map[*etree.Element]bool{}
		}
		h.c.restarts[h.xml] = true
		return true
	}
	return false
}

// keepEffectOfExpired updates the resource's state for an expired failure of a non-recurring operation. The bans
// and the on-fail policy of an expired failure no longer apply. However, the operation might have changed the
// resource's state before it failed. The resource therefore counts as failed until it has been recovered.
//
// Pacemaker instead skips the expired history entry and infers the state from older entries. For
// compatibility, this function does nothing for a CIB that comes from Pacemaker.
func (h *entry) keepEffectOfExpired(lastFailure **etree.Element, onFail *OnFail) {
	if !h.c.IsRunByQuorate() {
		return
	}
	if h.r.Role == RoleUnknown && h.isStopOfNeverActive() {
		return // the resource will be probed again
	}
	if h.r.Role == RoleUnknown && isProbeEntry(h.xml) && h.canProbeAgain() {
		if !h.isSuperseded() && !slices.Contains(h.n.Unprobed, h.historyID()) {
			// Mark the resource as unprobed, so that it is probed again even if probes are disabled.
			h.n.Unprobed = append(h.n.Unprobed, h.historyID())
		}
		return
	}
	strategy, _ := h.failurePolicy()
	switch {
	case strategy == OnFailIgnore:
		h.handleSuccess(h.target, *lastFailure, onFail)
	case !h.isSuperseded():
		*lastFailure = h.xml
		*onFail = max(*onFail, min(strategy, OnFailRestart))
		h.recordFailure()
		if h.exit.ShowsPromoted() {
			h.r.Role = RolePromoted
		}
		h.applyFailedState(OnFailRestart)
	case h.task == "migrate_to" || h.task == "migrate_from":
		// The failed migration may have left the resource active on the other node, which may not have been recovered
		// yet.
		h.applyFailedState(OnFailRestart)
	}
}

// canProbeAgain reports whether the entry's resource can be probed again on the entry's node after a failed probe.
func (h *entry) canProbeAgain() bool {
	isLaunched := h.r.Launcher != nil && !h.r.Is(IsConnection)
	return h.n.Online && !h.n.Unclean && !h.n.NoProbes && !h.r.Is(Removed) && !isLaunched
}

// isSuperseded reports whether the resource's history on the node has a newer entry for a
// non-recurring operation. Notifications are ignored.
func (h *entry) isSuperseded() bool {
	for op := range document.Children(h.xml.Parent(), "lrm_rsc_op") {
		if uintAttr(op, "interval") == 0 && document.Get(op, "operation") != "notify" && NewerOp(op, h.xml) > 0 {
			return true
		}
	}
	return false
}
