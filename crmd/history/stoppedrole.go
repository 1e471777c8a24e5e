// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"iter"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// wasFoundRunning reports whether a monitor with role=Stopped has found a resource running since its last one-shot
// operation. The arguments are the record of that operation, which may be nil, and all records of the resource.
//
// The failure record keeps the finding after the monitor is canceled. It no longer counts once the same monitor has found
// the resource stopped again.
func wasFoundRunning(last *etree.Element, records iter.Seq[*etree.Element]) bool {
	for e := range records {
		if isUnexpectedlyRunning(e) && (last == nil || status.NewerOp(e, last) > 0) && !hasStoppedSince(e, records) {
			return true
		}
	}
	return false
}

// isUnexpectedlyRunning reports whether a record shows a recurring monitor that expected a stopped resource and found a
// running one.
func isUnexpectedlyRunning(record *etree.Element) bool {
	if status.HistoryInterval(record) == 0 || IsPending(record) || !status.ExitCodeOf(record).ShowsRunning() {
		return false
	}
	key, err := graph.ParseKey(document.Get(record, "transition-key"))
	return err == nil && key.TargetRC == int(outcome.NotRunning)
}

// hasStoppedSince reports whether the monitor that made a finding has reported "not running" afterward.
func hasStoppedSince(finding *etree.Element, records iter.Seq[*etree.Element]) bool {
	for e := range records {
		if document.ID(e) == document.Get(finding, "operation_key") {
			return !IsPending(e) && status.ExitCodeOf(e) == outcome.NotRunning
		}
	}
	return status.SucceededBeforeCancellation(finding)
}
