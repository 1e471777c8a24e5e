// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib/document"
)

// verifyCIB corrects the CIB if it contradicts what this DC knows. After a merge, for example, the DC of the other
// partition might have overwritten this DC's updates. verifyCIB does nothing until the CIB shows all of this DC's
// writes.
func (s *nodeStates) verifyCIB() {
	if !s.dirty || s.Root == nil || s.writer.isWriting() || s.writer.isCIBBehind() {
		return
	}
	s.dirty = false
	s.writer.forgetRefusals()

	for _, n := range s.Peers.All() {
		if state := s.NodeState(n.UUID()); (state != nil || s.needsState(n)) && !hasAttrs(state, s.desiredState(n)) {
			delete(s.written, n.ID)
		}
	}
	if document.Get(s.Root, "dc-uuid") != s.UUID() {
		s.writeIdentity()
	}

	s.lastQuorum = ""
	// If node IDs have to be corrected, postpone the remaining checks until the correction has been written.
	if !s.correctNodeIDs() {
		s.joins.restoreMembers()
		if s.ReportWaitLeft() == 0 {
			s.syncAbsentNodes()
		}
	}

	s.syncQuorum()
	s.syncNodeStates()
}

// retryWrites repeats the node state updates and node removals after the CIB has refused a
// write. It also requests a scheduler run.
func (s *nodeStates) retryWrites() {
	s.dirty = true
	for _, name := range slices.Sorted(maps.Keys(s.removing)) {
		s.remove(name)
	}
	s.transitions.schedule("the CIB refused an update from the DC")
}
