// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
)

// noteIdleNodes checks the nodes whose controllers exited cleanly while resources may have been active. It marks such a
// node as stopped once the CIB shows that nothing is active on it. The result of the last stop can arrive after the
// controller's exit.
func (c *Core) noteIdleNodes() {
	v := c.view
	for _, r := range v.Nodes.All() {
		if r.Is(nodes.Detached) && c.showsIdle(r.ID) {
			r.Idle(v.Now.Mono)
		}
	}
}

// showsIdle reports whether the CIB shows that nothing is active on a node. A node without
// a history counts as idle only if the CIB marks it as down. The missing history alone
// proves nothing, because the status section may have been lost.
func (c *Core) showsIdle(uuid string) bool {
	v := c.view
	if !v.HasHistory(uuid) {
		return document.Get(v.NodeState(uuid), "expected") == "down"
	}
	return !c.mayRun(uuid)
}

// mayRun reports whether the CIB shows a resource that may be active on a node. A resource that is
// migrating to the node appears only in the history of its source.
func (c *Core) mayRun(uuid string) bool { return c.view.Runs(uuid) || c.view.IsMigrationTarget(uuid) }
