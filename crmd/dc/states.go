// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
)

// desiredState returns the attributes that a node's node_state should have.
func (s *nodeStates) desiredState(n *peer.Node) [][2]string {
	if n.ID == s.Cfg.Self {
		return append(s.membershipOf(n), [2]string{stampAttr, s.stamp()})
	}
	return s.membershipOf(n)
}

// membershipOf returns the attributes of a node_state that describe the node's membership.
func (s *nodeStates) membershipOf(n *peer.Node) [][2]string {
	attrs := [][2]string{{"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}}
	switch s.presence(n) {
	case presenceActual:
	case presenceDown:
		return append(attrs, [2]string{"expected", "down"})
	case presenceLost:
		attrs[0][1] = "true"
		return append(attrs, [2]string{"expected", "member"})
	}
	if n.Ring {
		attrs[0][1] = "true"
	}
	if n.Online() && !s.Record(n).Is(nodes.CrashLooping) {
		attrs[1][1] = "online"
		switch s.joins.phase(n.Member) {
		case join.Confirmed:
			attrs[2][1] = "member"
			if s.Record(n).Is(nodes.Stopping) {
				return attrs // The node itself sets expected=down.
			}
			return append(attrs, [2]string{"expected", "member"})
		case join.Nacked:
			attrs[2][1] = "banned"
		case join.Welcomed, join.Integrated, join.Finalized:
			attrs[2][1] = "pending"
		}
	} else if s.isExpectedDown(n) {
		attrs = append(attrs, [2]string{"expected", "down"})
	} else if s.wasLost(n) {
		attrs = append(attrs, [2]string{"expected", "member"})
	}
	return attrs
}

// isExpectedDown reports whether the DC may mark a node as intentionally down in the CIB. If the node has shut down and
// left its resources running, the DC may mark it only while the CIB holds the node's operation history. Without that
// history, the mark would make the scheduler assume that the resources have stopped.
func (s *nodeStates) isExpectedDown(n *peer.Node) bool {
	r := s.Record(n)
	return r.ExpectedDown() && (!r.Is(nodes.Detached) || s.HasHistory(n.UUID()))
}

// wasLost reports whether a node left the ring unexpectedly and is not yet shown as down in the CIB. The DC must
// set expected=member for such a node, even if the status section has been lost. Otherwise the scheduler would
// assume that the node had shut down cleanly.
//
// The result is also true if a node shut down while its resources were still active, and its node_state has
// disappeared afterward. The CIB then has no other trace of those resources.
func (s *nodeStates) wasLost(n *peer.Node) bool {
	r, state := s.Record(n), s.NodeState(n.UUID())
	return r.Is(nodes.Lost) && document.Get(state, "expected") != "down" || r.Is(nodes.Detached) && !n.Ring && state == nil
}

// needsState reports whether a node must have an entry in the status section. If a node
// that is known to be down had no entry, the scheduler would treat it as never seen and
// would fence it.
func (s *nodeStates) needsState(n *peer.Node) bool {
	return n.Ring || (s.isExpectedDown(n) || s.wasLost(n)) && s.isInNodesSection(n.UUID())
}

func (s *nodeStates) isInNodesSection(uuid string) bool {
	return document.ChildWith(document.Section(s.Root, "nodes"), "node", "id", uuid) != nil
}

// restoreRemoteStates marks remote nodes as down again after the status section was
// replaced.
func (s *nodeStates) restoreRemoteStates() {
	for _, r := range s.Nodes.All() {
		if r.Clean() && s.NodeState(r.ID) == nil && s.Remote(r.ID) != "" && s.isInNodesSection(r.ID) {
			s.writer.writeStatus("state of "+r.ID, view.RemoteState(r.ID, "in_ccm", "false", "absent", "true"))
		}
	}
}

// syncNodeStates updates the node_state attributes that are out of date.
func (s *nodeStates) syncNodeStates() {
	if s.Root == nil || !s.HaveQuorum {
		return
	}
	s.setMissingTimer()
	s.clearWatchdogs()
	moves := displacedNodes(s.Cluster)
	for _, n := range s.Peers.All() {
		state := s.NodeState(n.UUID())
		if n.Name == "" || isMoving(moves, n.UUID()) || (state == nil && !s.needsState(n) && s.written[n.ID] == "") {
			continue
		}
		attrs := s.desiredState(n)
		words := fmt.Sprint(attrs)
		if s.written[n.ID] == words || (s.written[n.ID] == "" && hasAttrs(state, attrs)) {
			continue
		}
		s.written[n.ID] = words
		e := document.New("node_state", "id", n.UUID(), "uname", n.Name)
		for i, a := range attrs {
			if i == 2 {
				document.Set(e, "crm-debug-origin", "do_state_transition")
			}
			document.Set(e, a[0], a[1])
		}
		s.writer.writeStatus("node state of "+n.Name, e)
	}
}

func hasAttrs(state *etree.Element, attrs [][2]string) bool {
	if state == nil {
		return false
	}
	for _, a := range attrs {
		if document.Get(state, a[0]) != a[1] {
			return false
		}
	}
	return true
}

// verifyCIB corrects the CIB if it contradicts what this DC knows. After a merge, for example, the DC of the other
// partition might have overwritten this DC's updates. verifyCIB does nothing until the CIB shows all of this DC's
// writes.
func (s *nodeStates) verifyCIB() {
	if !s.dirty || s.Root == nil || s.writer.isWriting() || s.writer.isCIBBehind() {
		return
	}
	s.dirty = false
	s.writer.forgetRefusals()
	clear(s.disarmed)
	for _, n := range s.Peers.All() {
		if state := s.NodeState(n.UUID()); (state != nil || s.needsState(n)) && !hasAttrs(state, s.desiredState(n)) {
			delete(s.written, n.ID)
		}
	}
	if document.Get(s.Root, "dc-uuid") != s.UUID() {
		s.writeIdentity()
		// Search for migrations again, because this DC's history deletions had no effect while the CIB named another
		// DC.
		s.rescanMigrations()
	}
	s.writer.repeatAttrs()
	s.lastQuorum = ""
	// If node IDs have to be corrected, postpone the remaining checks until the correction has been written.
	if !s.correctNodeIDs() {
		s.joins.restoreMembers()
		s.restoreUnfencedNodes()
	}
	s.restoreRemoteStates()
	s.recordRemoteFencings()
	s.recordCutOffs()
	s.syncQuorum()
	s.syncNodeStates()
}

// onMissingTimeout stops waiting for controllers that have not started in time.
func (s *nodeStates) onMissingTimeout() {
	s.syncNodeStates()
	for _, n := range s.Peers.All() {
		if _, missing := s.missingSince(n); missing {
			s.transitions.schedule("the controller of a node has not started in time")
		}
	}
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
