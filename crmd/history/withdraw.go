// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// store saves an operation record. If the record is pending, store also keeps the previous record, so that
// [Resource.Withdraw] can restore it.
func (r *Resource) store(record *etree.Element) {
	id := document.ID(record)
	if old := r.Records[id]; old != nil && IsPending(record) {
		if r.overwrittenRecords == nil {
			r.overwrittenRecords = map[string][]*etree.Element{}
		}
		r.overwrittenRecords[id] = append(r.overwrittenRecords[id], old)
	} else {
		delete(r.overwrittenRecords, id)
	}
	r.Records[id] = record
}

// Withdraw removes the pending record of an operation that never ran. If the pending record had replaced an
// earlier record, the method restores the earlier record. It also removes the records of the monitors that were
// canceled in preparation for the operation.
func (r *Resource) Withdraw(op lrmd.Op) {
	for _, id := range slices.Collect(maps.Keys(r.Records)) {
		versions := append(r.overwrittenRecords[id], r.Records[id])
		delete(r.Records, id)
		for _, e := range versions {
			if !IsPending(e) || document.Get(e, "transition-key") != op.UserData {
				r.store(e)
			}
		}
	}
	if key := OpKey(op.Resource, op.Action, op.Interval); r.Recurring[key].UserData == op.UserData {
		delete(r.Recurring, key)
	}
	r.dropStaleMonitors()
}
