// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// unpackOps updates a resource's state from its sorted history on one node. It returns the
// on-fail policy that applies.
//
// If the history shows a start but no later stop, a managed resource counts as active. If a monitor for the Stopped
// role has found such a resource stopped, the resource is still recovered. That monitor can be wrong if the resource's
// parameters were changed while the resource was unmanaged. The monitor uses the new parameters, so it would miss an
// instance that still runs with the old ones.
func (c *Cluster) unpackOps(r *Resource, n *Node, ops []*etree.Element) OnFail {
	var lastFailure *etree.Element
	onFail := OnFailIgnore
	settled := r.Role // the role after the last one-shot operation
	for _, op := range ops {
		c.unpackOp(r, n, op, &lastFailure, &onFail)
		if success := erasedSuccess(op); success != nil {
			policy, next := onFail, r.NextRole
			c.unpackOp(r, n, success, &lastFailure, &onFail)
			if h, ok := c.newEntry(r, n, op); ok && h.followsOngoingFailure() {
				// Keep the on-fail policy. This monitor has succeeded, but another monitor of the resource is still
				// failing.
				onFail = policy
				r.SetNextRole(next, "failure")
			}
		}
		if HistoryInterval(op) == 0 && document.Get(op, "operation") != "notify" {
			settled = r.Role
		}
	}
	if r.Role == RoleStopped && settled > RoleStopped && r.Is(Managed) && c.IsRunByQuorate() {
		r.Role, onFail = settled, max(onFail, OnFailRestart)
	}
	return onFail
}
