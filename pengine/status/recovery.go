// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A failure stays in the history after its recovery, whereas the entry of the stop or start that
// recovered it is overwritten by the next operation. That operation's entry therefore names the
// recovered failure in [RecoveredAttr].

// RecoveredAfter returns the value of [RecoveredAttr] for an entry that overwrites the entry
// previous. The argument failure is the resource's last failure. Either entry may be nil.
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

// followsRecoveryFrom reports whether a failure, which may be nil, had been recovered before the
// entry's operation began. A start needs no annotation, because it is requested only for a
// resource that is stopped on the node.
func (h *entry) followsRecoveryFrom(failure *etree.Element) bool {
	if failure == nil {
		return false
	}
	if h.task == "start" && h.status == ExecPending && !h.failedSince(failure) {
		return true
	}
	return Annotation(h.xml, RecoveredAttr) == failureID(failure)
}
