// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"iter"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// ignoredAttr marks the records of a monitor with role=Stopped and on-fail=ignore. Readers of the CIB can then interpret
// such a record without evaluating the configuration.
const ignoredAttr = "op-ignored"

// markIfIgnored sets or resets [ignoredAttr] in a new record of op.
func (r *Resource) markIfIgnored(op lrmd.Op, record *etree.Element) {
	switch {
	case op.Interval > 0 && status.TargetRC(record) == int(outcome.NotRunning) && op.Params["CRM_meta_on_fail"] == "ignore":
		document.Set(record, ignoredAttr, "true")
	case document.Get(r.Records[document.ID(record)], ignoredAttr) != "":
		document.Set(record, ignoredAttr, "") // The CIB merges the new record into the old one.
	}
}

// deleteRecord deletes a record. If that record was the only sign of a running service, the resource still counts as
// active until a result shows its state.
func (r *Resource) deleteRecord(id string) {
	wasFound := r.wasFoundRunning()
	delete(r.Records, id)
	r.foundWithoutRecord = wasFound && !wasFoundRunning(r.Last(), maps.Values(r.Records))
}

func (r *Resource) wasFoundRunning() bool {
	return r.foundWithoutRecord || wasFoundRunning(r.Last(), maps.Values(r.Records))
}

// wasFoundRunning reports whether a monitor with role=Stopped has found that a resource may be running since its last one-shot
// operation. The arguments are the record of that operation, which may be nil, and all records of the resource.
//
// The failure record keeps the finding after the monitor is canceled. It no longer counts once the same monitor has found
// the resource stopped again.
func wasFoundRunning(last *etree.Element, records iter.Seq[*etree.Element]) bool {
	for e := range records {
		if isFinding(e) && (last == nil || status.NewerOp(e, last) > 0) && !hasStoppedSince(e, records) {
			return true
		}
	}
	return false
}

// isFinding reports whether a record shows a recurring monitor that expected a stopped resource and did not
// find one. As in the scheduler, any error means that the resource may be running, unless the monitor has on-fail=ignore.
func isFinding(record *etree.Element) bool {
	if status.HistoryInterval(record) == 0 || IsPending(record) || isSuccess(record) || status.Annotation(record, ignoredAttr) != "" {
		return false
	}
	return status.TargetRC(record) == int(outcome.NotRunning)
}

// hasStoppedSince reports whether the monitor that made a finding has reported "not running" afterward.
func hasStoppedSince(finding *etree.Element, records iter.Seq[*etree.Element]) bool {
	for e := range records {
		isOwn := document.ID(e) == document.Get(finding, "operation_key")
		if isOwn && !IsPending(e) && status.ExitCodeOf(e) == outcome.NotRunning && status.NewerOp(e, finding) > 0 {
			return true
		}
	}
	return status.SucceededBeforeCancellation(finding)
}

// hasLostFinding reports whether a history that was rebuilt from the executor lacks a service that a monitor with
// role=Stopped has found. The executor discards a monitor's result when the monitor is canceled. The argument holds the
// records in the CIB, by ID.
func (r *Resource) hasLostFinding(recorded map[string]*etree.Element) bool {
	last, failure := r.Last(), recorded[r.failureID()]
	key := document.Get(failure, "operation_key")
	if own := r.Records[key]; own != nil && !IsPending(own) {
		return false // The executor has the monitor's latest result.
	}
	return last != nil && sameRun(last, recorded[document.ID(last)]) && wasFoundRunning(last, slices.Values([]*etree.Element{failure, recorded[key]}))
}
