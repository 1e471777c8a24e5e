// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file keeps track of the failures from which a resource has already recovered. A failure's entry stays in the
// history after a successful stop or start has recovered the resource. The entry of that stop or start is lost,
// however, because the next operation overwrites it. To keep the failure from looking current again, the next
// operation's entry stores the failure's ID in [RecoveredAttr].

// RecoveredAfter computes the value of [RecoveredAttr] for a new history entry. The first argument
// is the entry that is being overwritten, and the second is the resource's last failure. Either
// argument may be nil.
func RecoveredAfter(previous, failure *etree.Element) string {
	if previous == nil || failure == nil {
		return ""
	}
	id := failureID(failure)
	if Annotation(previous, RecoveredAttr) == id || isRecovery(previous) && NewerOp(previous, failure) > 0 {
		return id
	}
	return ""
}

// isRecovery reports whether an entry is a successful operation that clears earlier failures.
func isRecovery(op *etree.Element) bool {
	switch document.Get(op, "operation") {
	case "start", "stop", "promote":
		return document.Get(op, "op-status") == "0" && document.Get(op, "rc-code") == "0"
	}
	return false
}

func failureID(failure *etree.Element) string {
	return document.Get(failure, "call-id") + ":" + runChecksum(failure)
}

// followsRecoveryFrom reports whether the resource had recovered from a failure before this entry's
// operation began. It returns false if the failure is nil. A pending start implies recovery even
// without [RecoveredAttr], because the cluster starts a resource only on a node where it is stopped.
func (h *entry) followsRecoveryFrom(failure *etree.Element) bool {
	if failure == nil {
		return false
	}
	if h.task == "start" && h.status == ExecPending && !h.failedSince(failure) {
		return true
	}
	return Annotation(h.xml, RecoveredAttr) == failureID(failure)
}
