// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// desiredState returns the attributes that a node's node_state should have. The scheduler fences a node that is expected to be a
// member and has no controller. It treats any other ring member without a controller as pending, and waits for it.
func (s *nodeStates) desiredState(n *peer.Node) [][2]string {
	inRing, controller, phase, expected := strconv.FormatBool(n.Ring), "offline", "down", ""
	isOverdue := s.UsesFencing() && n.Missing.Set && s.Now.Mono >= n.Missing.At+s.pendingLimit()
	switch isAccountedFor := s.Roll.IsAccountedFor(view.Machine(n)); {
	case s.IsCrashLooping(n), n.Online() && n.IsHelpless && s.holdsManaged(n):
		expected = "member"
	case n.Online():
		controller = "online"
		switch s.joins.phase(n.Member) {
		case join.Confirmed:
			if phase = "member"; !n.IsStopping { // A node that is stopping sets expected=down itself.
				expected = "member"
			}
		case join.Nacked:
			phase = "banned"
		case join.Welcomed, join.Integrated, join.Finalized:
			phase = "pending"
		case join.None:
		}
	case s.UsesFencing() && s.MayRunResources() && s.isPendingTooLong(n):
		expected = "member"
	case s.IsExpectedDown(n):
		if expected = "down"; s.UsesFencing() && (isOverdue || s.Roll.IsDown(view.Machine(n))) {
			inRing = "false"
		}
	case s.ReportWaitLeft() > 0 || isAccountedFor:
	case s.UsesFencing() && s.MayRunResources() && (!n.Ring || isOverdue || n.HasVanished):
		expected = "member"
	case n.HasVanished && document.Get(s.NodeState(n.UUID()), "expected") != "down":
		expected = "member"
	}
	attrs := [][2]string{{"in_ccm", inRing}, {"crmd", controller}, {"join", phase}}
	if expected != "" {
		attrs = append(attrs, [2]string{"expected", expected})
	}
	return attrs
}

// pendingLimit returns how long a ring member's controller may take to start. One that never starts must not block the cluster.
func (s *nodeStates) pendingLimit() time.Duration { return s.Options.Duration("dc-deadtime") }

// isPendingTooLong reports whether node-pending-timeout calls for the fencing of a ring member whose controller has not started.
func (s *nodeStates) isPendingTooLong(n *peer.Node) bool {
	limit := s.Options.Duration("node-pending-timeout")
	return limit > 0 && n.Ring && !n.HasExited && n.Missing.Set && s.Now.Mono >= n.Missing.At+limit
}

// setMissingTimer sets the timer for the next node whose controller becomes overdue, or whose crash loop ends.
func (s *nodeStates) setMissingTimer() {
	var times []time.Duration
	for _, n := range s.Peers.All() {
		if n.Ring && n.Missing.Set && !s.Roll.IsDown(view.Machine(n)) {
			times = append(times, n.Missing.At+s.pendingLimit())
		}
		if n.Ring && n.Missing.Set {
			times = append(times, n.Missing.At+s.Options.Duration("node-pending-timeout"))
		}
		if n.Online() && s.IsCrashLooping(n) {
			times = append(times, n.StableAt())
		}
	}
	if times = slices.DeleteFunc(times, func(at time.Duration) bool { return at <= s.Now.Mono }); len(times) > 0 {
		s.Emit(step.SetTimer{Name: timerMissing, At: slices.Min(times)})
	}
}

func (s *nodeStates) writeState(n *peer.Node, attrs [][2]string, origin string) {
	s.written[n.ID] = fmt.Sprint(attrs)
	e := document.New("node_state", "id", n.UUID(), "uname", n.Name)
	for i, a := range attrs {
		if i == 2 {
			document.Set(e, "crm-debug-origin", origin)
		}
		document.Set(e, a[0], a[1])
	}
	s.writer.writeStatus("node state of "+n.Name, e)
}

// needsState reports whether a node must have an entry in the status section. If a node
// that is known to be down had no entry, the scheduler would treat it as never seen and
// would fence it.
func (s *nodeStates) needsState(n *peer.Node) bool {
	return n.Ring || (s.IsExpectedDown(n) || n.HasVanished) && s.isInNodesSection(n.UUID())
}

func (s *nodeStates) isInNodesSection(uuid string) bool {
	return document.ChildWith(document.Section(s.Root, "nodes"), "node", "id", uuid) != nil
}

// syncNodeStates updates the node_state attributes that are out of date.
func (s *nodeStates) syncNodeStates() {
	if s.Root == nil || !s.HaveQuorum {
		return
	}
	s.setMissingTimer()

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
		s.writeState(n, attrs, "do_state_transition")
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

// onMissingTimeout stops waiting for controllers that have not started in time, and admits those that have stopped crashing.
func (s *nodeStates) onMissingTimeout() {
	s.markDirty()
	s.syncNodeStates()
	s.joins.offerNewcomers()
	s.transitions.schedule("the wait for the controller of a node has ended")
}
