// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A resource has only one last_failure record. This file decides when a monitor's new result must not overwrite
// that record. Such a result is written to the monitor's regular record instead.

// A PolicyFunc looks up the operation that a record describes, and returns the operation's configured on-fail policy.
type PolicyFunc func(resource string, record *etree.Element) status.OnFail

// keepWorseFailure prevents a monitor's new result from overwriting the last_failure record in two cases: the new
// result is merely "degraded", or the existing failure outranks the new result. In both cases, the new record gets
// the ID of the monitor's regular record.
func (n *Node) keepWorseFailure(r *Resource, record *etree.Element) {
	old := r.Records[r.failureID()]
	if document.ID(record) != r.failureID() || status.HistoryInterval(record) == 0 || !showsFault(old) {
		return
	}
	if status.IsDegraded(record) || n.outranks(r, old, record) {
		document.Set(record, "id", document.Get(record, "operation_key"))
	}
}

// outranks reports whether an existing monitor failure takes precedence over a new failure of
// a different monitor. Both of these conditions must hold:
//
//   - The existing failure has the on-fail policy stop, standby or fence, and that policy still applies. Unlike the
//     milder policies, these three stay in force even if the monitor succeeds again.
//   - The on-fail policy of the existing failure is at least as severe as that of the new failure.
func (n *Node) outranks(r *Resource, old, record *etree.Element) bool {
	isOtherMonitor := status.HistoryInterval(old) > 0 && document.Get(old, "operation_key") != document.Get(record, "operation_key")
	if last := r.Last(); n.Policy == nil || !isOtherMonitor || last != nil && follows(last, old) {
		return false
	}
	return n.Policy(r.ID, old) >= max(status.OnFailStop, n.Policy(r.ID, record))
}
