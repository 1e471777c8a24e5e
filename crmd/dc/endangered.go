// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd/peer"
)

// A node can reboot and rejoin while its fence agent is still running. The DC then starts nothing on it (see
// [transitions.mustAwaitFencing]), so the scheduler must not stop a resource elsewhere in order to move it there.

// withoutEndangered returns the CIB to pass to the scheduler. The result shows such nodes in standby, in which they are
// still probed. A node on which a probe has found a resource is left as it is, because standby would stop that resource.
func (t *transitions) withoutEndangered(root *etree.Element) *etree.Element {
	t.endangered = nil
	var members []*peer.Node
	for _, n := range t.Peers.All() {
		if n.Online() && t.fencer.mayTakeDown(n.Name) && t.runsNothing(n) {
			members, t.endangered = append(members, n), append(t.endangered, n.Name)
		}
	}
	if len(members) == 0 {
		return root
	}
	return withStandby(root, members)
}

// runsNothing reports whether the CIB shows no active resource on a node.
func (t *transitions) runsNothing(member *peer.Node) bool {
	c := t.certifier.clusterState()
	if c == nil {
		return false
	}
	n := c.FindNodeID(member.UUID())
	return n != nil && len(n.Running) == 0
}

// scheduleAfterDanger requests a scheduler run if the last one has avoided a node whose fence agent has ended since.
func (t *transitions) scheduleAfterDanger() {
	if slices.ContainsFunc(t.endangered, func(name string) bool { return !t.fencer.mayTakeDown(name) }) {
		t.endangered = nil
		t.schedule("the fence agent of a node that has rejoined has ended")
	}
}
