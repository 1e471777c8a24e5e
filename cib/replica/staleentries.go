// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// dropOutdatedStates removes the node_state entries of down nodes if a merge has chosen an outdated status section. It
// reports whether it removed any entry.
//
// The section might show a node as down although the node has returned and started resources in another partition. If
// it were still shown as down, the scheduler would start those resources a second time without fencing the node.
// Removing the entry makes the node's state unknown instead.
//
// Two kinds of node keep their entries. The first is a node that the section shows as up, because such a node must
// report its resources or be fenced anyway. The second is a node from the same group as the section's sender, because
// such a node cannot have joined another partition.
func (c *Core) dropOutdatedStates(root *etree.Element, source statement) bool {
	if !c.isOutdated(source) {
		return false
	}
	var current []*etree.Element
	for m, st := range c.sync.states {
		if st.Running && st.Lineage == source.Lineage {
			current = append(current, nodeState(root, m.Node))
		}
	}
	status, changed := document.Child(root, "status"), false
	for _, state := range slices.Collect(document.Children(status, "node_state")) {
		if showsUp(state) || slices.Contains(current, state) {
			continue
		}
		status.RemoveChild(state)
		changed = true
		c.notice(1, "removed the record that a node is down, because the node may have returned while this "+
			"partition was isolated",
			"node", document.Get(state, "uname"))
	}
	return changed
}

// showsUp reports whether a node_state element shows a cluster node as an expected member, or a remote or
// guest node as connected.
func showsUp(state *etree.Element) bool {
	if value.True(document.Get(state, "remote_node")) {
		return value.True(document.Get(state, "in_ccm"))
	}
	return document.Get(state, "expected") == "member"
}
