// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import "github.com/quorate/quorate/messaging"

// An arrival describes a member's latest entry into the local node's ring. The controllers use it to recognize a machine
// that has rebooted but has not started its controller.
type arrival struct {
	ring     uint64 // see [messaging.Node.JoinedRing]
	isUnused bool   // see [messaging.Node.Unused]
}

// noteFirstController stops reporting a node as unused once its controller has joined the group. A node reports that
// state only when a ring forms.
func (e *Engine) noteFirstController(id messaging.NodeID) {
	if a := e.arrivals[id]; a.isUnused && e.groups.HasMemberOn(id, messaging.GroupController) {
		e.arrivals[id] = arrival{ring: a.ring}
		e.publishView()
	}
}
