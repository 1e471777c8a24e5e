// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd"
)

// unansweredMonitors returns those recurring operations of the given resources that were sent to the executor but
// have not been acknowledged. The executor will run these operations even if it has just lost or erased its
// history.
func (l *machine) unansweredMonitors(resources ...*history.Resource) (ops []lrmd.Op) {
	for _, r := range resources {
		if r != nil {
			ops = slices.AppendSeq(ops, maps.Values(r.Recurring)) // any order
		}
	}
	return slices.DeleteFunc(ops, func(op lrmd.Op) bool {
		_, handed := l.unacknowledged[op.UserData]
		return !handed
	})
}

// trackMonitors records the given recurring operations. A later stop of the resource can then cancel these operations,
// even if they have no result yet.
func (l *machine) trackMonitors(ops ...lrmd.Op) {
	for _, op := range ops {
		l.history.Know(op.Resource, op.Agent).Recurring[history.OpKey(op.Resource, op.Action, op.Interval)] = op
	}
}
