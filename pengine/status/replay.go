// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// unpackOps updates a resource's state from its sorted history on one node. It returns the on-fail policy that applies.
//
// A monitor for the Stopped role does not replace a stop. It runs with the current parameters, so it misses an instance
// that was started with others, as happens if they change while the resource is unmanaged. The resource therefore
// counts as failed once it is managed again.
func (c *Cluster) unpackOps(r *Resource, n *Node, ops []*etree.Element) OnFail {
	var lastFailure *etree.Element
	onFail := OnFailIgnore
	settled := r.Role // the role after the last one-shot operation
	for _, op := range ops {
		c.unpackOp(r, n, op, &lastFailure, &onFail)
		if success := erasedSuccess(op); success != nil {
			c.unpackOp(r, n, success, &lastFailure, &onFail)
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
