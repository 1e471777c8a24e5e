// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A node can reboot and rejoin while its fence agent is still running. The DC then starts nothing on it (see
// [transitions.mustAwaitFencing]), so the scheduler must not stop a resource elsewhere in order to move it there.

// withEndangered returns the CIB to pass to the scheduler. If there are such nodes, the result is a copy in which they
// have the attribute [status.StartsHeldAttr].
func (t *transitions) withEndangered(root *etree.Element) *etree.Element {
	t.endangered = nil
	for _, n := range t.Peers.All() {
		if !n.Online() || !t.fencer.mayTakeDown(n.Name) {
			continue
		}
		if t.endangered = append(t.endangered, n.Name); len(t.endangered) == 1 {
			root = document.Clone(root)
		}
		if state := document.ChildWith(document.Section(root, "status"), "node_state", "id", n.UUID()); state != nil {
			document.Set(state, status.StartsHeldAttr, "true")
		}
	}
	return root
}

// scheduleAfterDanger requests a scheduler run if the last one has avoided a node whose fence agent has ended since.
func (t *transitions) scheduleAfterDanger() {
	if slices.ContainsFunc(t.endangered, func(name string) bool { return !t.fencer.mayTakeDown(name) }) {
		t.endangered = nil
		t.schedule("the fence agent of a node that has rejoined has ended")
	}
}
