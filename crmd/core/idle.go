// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
)

// noteIdleNodes marks a node as stopped if its controller has exited cleanly and the CIB now shows no active resource
// on the node. It checks a node only if the node still seemed to have active resources when its controller exited.
// Those resources might already have stopped, because the result of the last stop operation can reach the CIB after the
// exit.
func (c *Core) noteIdleNodes() {
	v := c.view
	for _, r := range v.Nodes.All() {
		if r.Is(nodes.Detached) && c.showsIdle(r.ID) {
			r.Idle(v.Now.Mono)
		}
	}
}

// showsIdle reports whether the CIB shows that no resource is active on a node. A node that has no operation
// history counts as idle only if the CIB marks the node as down. A missing history alone proves nothing, because
// the status section might have been lost.
func (c *Core) showsIdle(uuid string) bool {
	v := c.view
	if !v.HasHistory(uuid) {
		return document.Get(v.NodeState(uuid), "expected") == "down"
	}
	return !c.mayRun(uuid)
}

// mayRun reports whether, according to the CIB, a resource might be active on a node. This includes a resource
// that is migrating to the node, although such a resource appears only in the history of the source node.
func (c *Core) mayRun(uuid string) bool { return c.view.Runs(uuid) || c.view.IsMigrationTarget(uuid) }
