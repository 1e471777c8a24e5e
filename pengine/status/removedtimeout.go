// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
)

// These constants let the cluster remember the stop timeout of a resource that is deleted or renamed while it is
// running. Such a resource no longer has any configured operations. If the cluster stopped it with the default
// timeout, a slow stop would time out and the node would be fenced.
//
// To prevent that, the scheduler adds the configured stop timeout as a parameter to each non-recurring operation.
// The controller then stores the value in the resource's history.
const (
	// StopTimeoutParam is the parameter of an operation that holds the result of [Cluster.StopTimeoutMS].
	StopTimeoutParam = "CRM_meta_stop_timeout"
	// StopTimeoutAttr is the attribute of a history entry that holds the value of [StopTimeoutParam].
	StopTimeoutAttr = "op-stop-timeout"
)

// StopTimeoutMS returns the longer of a resource's own stop and demote timeouts, or 0 if it has neither. For a
// removed resource, it returns the largest value of [StopTimeoutAttr] in the resource's history.
func (c *Cluster) StopTimeoutMS(r *Resource) (ms uint) {
	for _, task := range []string{"stop", "demote"} {
		if op := r.Operation(task, 0, true); op != nil {
			meta := map[string]string{}
			rule.Blocks(op, "meta_attributes", "", c.ruleInput(), meta)
			ms = max(ms, millis(cmp.Or(document.Get(op, "timeout"), meta["timeout"])))
		}
	}
	if !r.Is(Removed) {
		return ms
	}
	for _, history := range c.historiesOf(cmp.Or(r.HistoryID, r.ID)) {
		for op := range document.Children(history, "lrm_rsc_op") {
			ms = max(ms, millis(document.Get(op, StopTimeoutAttr)+"ms"))
		}
	}
	return ms
}
