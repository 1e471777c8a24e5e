// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This file makes sure that a resource is probed after a refresh or an executor restart has erased its history.
// The scheduler orders a probe only if the node has no operation record for the resource. If a recurring monitor
// is still running, its next result would create such a record. The probe would then be skipped, and the node
// would never learn that the resource is active. The node therefore cancels the monitor, and the scheduler orders
// the monitor again after the probe.
//
// If a reload was in flight when the history was erased, the node discards the reload's result. Like a monitor's
// record, a record of the reload would prevent the probe. It would also make a promoted instance count as unpromoted.

// expectsActive reports whether op is a recurring operation of a resource that the DC considers active.
func expectsActive(op lrmd.Op) bool {
	return op.Interval > 0 && targetRC(op) != int(outcome.NotRunning)
}

// precedesProbe reports whether op is a recurring monitor of a resource that is expected to be active but has not been
// probed. A resource counts as not probed if its history has no one-shot operation.
func (l *machine) precedesProbe(op lrmd.Op) bool {
	r := l.history.Resource(op.Resource)
	return expectsActive(op) && (r == nil || r.Last() == nil)
}

// precedesProbeIn reports whether recording the result of op would prevent a probe that the
// resource still needs. Unlike [machine.precedesProbe], it uses an executor's snapshot to tell
// whether the resource has been probed.
func precedesProbeIn(snap lrmd.Snapshot, op lrmd.Op) bool {
	showsState := func(o lrmd.Op) bool { return o.Resource == op.Resource && o.ShowsState() }
	if slices.ContainsFunc(snap.Results, func(r lrmd.Result) bool { return showsState(r.Op) }) {
		return false
	}
	return op.IsReload() || expectsActive(op) && !slices.ContainsFunc(snap.InFlight, showsState)
}

// cancelIfUnprobed cancels a recurring monitor if its resource has not been probed yet. In that
// case it returns res marked as canceled.
func (l *machine) cancelIfUnprobed(res lrmd.Result) lrmd.Result {
	op := res.Op
	if res.Status == lrmd.StatusCancelled || !l.precedesProbe(op) {
		return res
	}
	l.cancelOp(op.Resource, op.Action, op.Interval, func(error, int) {})
	if r := l.history.Resource(op.Resource); r != nil {
		delete(r.Recurring, history.OpKey(op.Resource, op.Action, op.Interval))
	}
	res.Status = lrmd.StatusCancelled
	return res
}
