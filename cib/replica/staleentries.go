// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// dropOutdatedStates removes the node states that a merged document must not keep, and reports whether it
// removed any. If the chosen status section is outdated, a node that it shows as down may have returned and
// started resources since. The scheduler would start them again without fencing that node. Without the entry,
// the node's state is unknown, as it is after a loss of the whole section.
//
// Two kinds of entries are kept. The entry of a node that is shown as up is kept, because such a node must either
// report its resources or be fenced. The entry of a node that was in the same group as the section's source is
// kept too, because that node cannot have joined another partition.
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
		c.notice(1, "forgot that a node was down, because it may have returned while this partition was isolated",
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
