// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"iter"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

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
// find one. As with a probe, an error or a timeout means that the resource may be running.
func isFinding(record *etree.Element) bool {
	if status.HistoryInterval(record) == 0 || showsNotRunning(record) {
		return false
	}
	key, err := graph.ParseKey(document.Get(record, "transition-key"))
	return err == nil && key.TargetRC == int(outcome.NotRunning)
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
