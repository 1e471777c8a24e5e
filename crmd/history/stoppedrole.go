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
	"github.com/quorate/quorate/pengine/status"
)

// This file interprets the results of monitors with role=Stopped. A "finding" is a result of such a monitor other than
// "not running". The scheduler plans a stop after a finding and relies on fencing if the node is lost, so the node must
// count the resource as active too.

// hasFinding reports whether a resource has a finding that follows its last one-shot operation. The argument last is the
// record of that operation, or nil. The function counts decides which findings matter.
//
// The failure record keeps a finding after the monitor is canceled. It no longer counts once the same monitor has found
// the resource stopped again.
func hasFinding(last *etree.Element, records iter.Seq[*etree.Element], counts func(*etree.Element) bool) bool {
	for e := range records {
		if isFinding(e) && (last == nil || status.NewerOp(e, last) > 0) && !hasStoppedSince(e, records) && counts(e) {
			return true
		}
	}
	return false
}

func isFinding(record *etree.Element) bool {
	return status.HistoryInterval(record) > 0 && !IsPending(record) && status.TargetRC(record) == int(outcome.NotRunning) && !isSuccess(record)
}

// hasStoppedSince reports whether the monitor that made a finding has reported "not running" afterward.
func hasStoppedSince(finding *etree.Element, records iter.Seq[*etree.Element]) bool {
	for e := range records {
		if document.ID(e) == document.Get(finding, "operation_key") && isSuccess(e) && status.NewerOp(e, finding) > 0 {
			return true
		}
	}
	return status.SucceededBeforeCancellation(finding)
}

// showsRunning reports whether a finding is a running service rather than an error. Only such a finding counts if the
// monitor's on-fail policy is unknown.
func showsRunning(finding *etree.Element) bool { return status.ExitCodeOf(finding).ShowsRunning() }

// countsFinding reports whether the scheduler acts on a finding. The policy is looked up every time, because a change of
// the policy does not restart the monitor.
func (r *Resource) countsFinding(finding *etree.Element) bool {
	if r.node == nil || r.node.Policy == nil {
		return showsRunning(finding)
	}
	return r.node.Policy(r.ID, finding) != status.OnFailIgnore
}

func (r *Resource) hasFinding() bool {
	return hasFinding(r.Last(), maps.Values(r.Records), r.countsFinding)
}

// deleteRecord deletes a record, and notes if that was the last record of a finding.
func (r *Resource) deleteRecord(id string) {
	had := r.needsProbe || r.hasFinding()
	delete(r.Records, id)
	r.needsProbe = had && !r.hasFinding()
}

// NeedsProbe reports whether the last record of a finding was deleted. The resource still counts as active, but the
// scheduler cannot see that. The caller must therefore erase the history, which causes a probe. It returns false if r is nil.
func (r *Resource) NeedsProbe() bool { return r != nil && r.needsProbe }

// hasLostFinding reports whether a history that was rebuilt from the executor lacks a finding. The executor discards a
// monitor's result when the monitor is canceled. The argument holds the records in the CIB, by ID.
func (r *Resource) hasLostFinding(recorded map[string]*etree.Element) bool {
	last, failure := r.Last(), recorded[r.failureID()]
	key := document.Get(failure, "operation_key")
	if own := r.Records[key]; own != nil && !IsPending(own) {
		return false // The executor has the monitor's latest result.
	}
	records := slices.Values([]*etree.Element{failure, recorded[key]})
	return last != nil && sameRun(last, recorded[document.ID(last)]) && hasFinding(last, records, r.countsFinding)
}
