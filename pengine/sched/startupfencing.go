// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// probeBeforeStartupFencing makes the fencing of a remote node whose history was lost wait for the probes of its
// connection. A connection that was in maintenance outlives a restart of the stack. A probe that finds it aborts the
// transition, and the node is then probed instead of fenced. If no probe finds it, the fencing goes ahead.
func (s *scheduler) probeBeforeStartupFencing() {
	for _, n := range s.nodes {
		f := s.fencingOf(n)
		if f == nil || n.Connection == nil || !n.HistoryLost(s.c) {
			continue
		}
		for _, a := range s.of[n.Connection].actions {
			if a.isProbe() && a.belongsInGraph() {
				s.holdUntil(a, []*action{f})
			}
		}
	}
}

// postponeStartupFencing removes the fencing of a remote node whose history was lost, if no cluster node is available to
// connect it and no action has to wait for the fencing. That happens if the cluster starts with all nodes in standby, or
// is stopped right after its start. Nothing suggests that the remote node is faulty, and it will be probed once it is
// connected. It stays unclean until then.
func (s *scheduler) postponeStartupFencing() {
	if slices.ContainsFunc(s.nodes, func(n *node) bool { return !n.Remote && isAvailable(n) }) {
		return
	}
	for _, n := range s.nodes {
		f := s.fencingOf(n)
		if f == nil || n.Seen || !n.HistoryLost(s.c) || n.Connection == nil || n.Connection.Any(status.Failed|status.ConnectFailed) {
			continue
		}
		s.walk++
		if !s.delaysService(f) {
			f.set(optional)
			bypassFencing(f)
		}
	}
}

// bypassFencing orders the successors of a postponed fencing after the fencings that precede it. Without concurrent
// fencing, they form a chain that ends with the DC's shutdown, and an optional action would break that chain.
func bypassFencing(f *action) {
	for _, in := range f.before {
		for _, out := range f.after {
			if in.action.task == taskFence && (out.action.task == taskFence || out.action.task == taskShutdown) {
				order(in.action, out.action, relOrdered)
			}
		}
	}
}

// delaysService reports whether a start, stop, promotion or demotion is ordered after an action, directly or indirectly.
// The caller has to increment s.walk first.
func (s *scheduler) delaysService(a *action) bool {
	if a.walk == s.walk {
		return false
	}
	a.walk = s.walk
	return slices.ContainsFunc(a.after, func(out *orderingEdge) bool {
		return out.rel != 0 && (out.action.rsc != nil && out.action.changesService() || s.delaysService(out.action))
	})
}
