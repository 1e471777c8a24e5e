// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file records the cancellation of a monitor that has failed. Such a monitor has two
// history entries: a regular entry with its latest result, and a failure entry. Canceling the
// monitor deletes or overwrites the regular entry. The failure entry therefore has to store
// two facts: that the monitor was canceled, and whether the monitor had succeeded again after
// the failure.

// MarkCanceled marks the failure entry of a monitor to show that the monitor has been canceled. The recovered
// argument is true if the monitor succeeded again after the failure.
func MarkCanceled(failure *etree.Element, recovered bool) {
	document.Set(failure, canceledAttr, failureID(failure))
	if recovered {
		document.Set(failure, RecoveredAttr, failureID(failure))
	}
}

// IsCanceled reports whether a history entry is the failure of a monitor that no longer runs.
func IsCanceled(op *etree.Element) bool { return namesItself(op, canceledAttr) }

// SucceededBeforeCancellation reports whether a history entry is the failure of a monitor that succeeded again before it
// was canceled.
func SucceededBeforeCancellation(failure *etree.Element) bool {
	return namesItself(failure, RecoveredAttr)
}

// namesItself reports whether an attribute of a failure entry is current, which means that it holds the ID of the
// entry's own failure. An attribute with a different ID is left over from an earlier failure.
func namesItself(failure *etree.Element, attr string) bool {
	id := document.Get(failure, attr)
	return id != "" && id == failureID(failure)
}

// erasedSuccess reconstructs a history entry for a monitor that failed, then succeeded again, and was finally
// canceled. The argument is the monitor's failure entry, and the result is the entry of the later success. The
// result is nil if the monitor did not succeed again before it was canceled.
func erasedSuccess(failure *etree.Element) *etree.Element {
	if !SucceededBeforeCancellation(failure) {
		return nil
	}
	success := document.Clone(failure)
	document.Set(success, "id", historyKey(failure))
	document.Set(success, "op-status", strconv.Itoa(int(ExecDone)))
	document.Set(success, "rc-code", strconv.Itoa(TargetRC(failure)))
	return success
}
