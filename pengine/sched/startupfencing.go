// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// probeConnectionsBeforeFencing delays the fencing of a remote node until its connection has been probed, if that
// connection might still be active. If a probe finds the connection active, the transition is aborted, and the remote
// node is probed instead of fenced. There are two such cases:
//
//   - The remote node's history was lost. Its connection might still be active, because a connection in maintenance
//     survives a restart of the cluster software.
//   - The connection was active on a cluster node, and a restart of that node's executor erased the connection's
//     history.
func (s *scheduler) probeConnectionsBeforeFencing() {
	for _, n := range s.nodes {
		f := s.fencingOf(n)
		if f == nil || n.Connection == nil {
			continue
		}
		for _, a := range s.of[n.Connection].actions {
			if !a.isProbe() || !a.belongsInGraph() {
				continue
			}
			if n.HistoryLost(s.c) || !n.Seen && slices.Contains(a.node.Unprobed, n.Connection.ID) {
				s.holdUntil(a, []*action{f})
			}
		}
	}
}

// postponeStartupFencing postpones the fencing of a remote node whose history was lost. Two conditions must hold:
// no cluster node is available to connect to the remote node, and no resource action waits for the fencing. For
// example, the cluster might have started with all nodes in standby, or might be shutting down right after
// startup. In these cases nothing suggests that the remote node is faulty, so the node just stays unclean until
// the cluster can connect to it and probe it.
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

// bypassFencing preserves the order of the remaining fencing actions when f is postponed. If concurrent fencing is
// disabled, the fencing actions form a chain that ends with the DC's shutdown. Dropping f would break the chain, so
// this function links the actions before f directly to those after it.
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
