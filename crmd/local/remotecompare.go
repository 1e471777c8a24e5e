// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// This file reconciles the attached remote nodes with the CIB after a join, a merge, a fencing or a failed write.

// compareRemotes rewrites the state of each remote node that is out of date in the CIB.
func (l *Node) compareRemotes() {
	l.restoreNodeEntries()
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		r, state := l.remotes[name], l.NodeState(name)
		switch {
		case l.wasFencedUnseen(r):
			l.detachFenced(r)
		case !r.live:
		case len(r.held) == 0 && l.isContested(r):
			// Check again later. After a network split, two cluster nodes can both claim the connection, until one
			// of the two notices that it has lost its session with the remote node. Until then, the other node can
			// still record operations that never run, so check again even if the CIB is correct now.
			l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
		case r.shown && document.Get(state, "in_ccm") == "true" && document.Get(state, "node_fenced") == "0" &&
			history.Same(document.Child(state, "lrm"), r.history.LRM()):
		default:
			l.writeRemoteState(r)
		}
	}
}

// compareRemotesSoon arranges a call of [Node.compareRemotes] after a member has joined. That member might still
// believe that it holds one of this node's remote connections, and might overwrite the remote node's history.
func (l *Node) compareRemotesSoon() {
	if len(l.remotes) > 0 {
		l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
	}
}

// DetachFencedRemotes ends the session with each attached remote node that the CIB shows as fenced. The DC's record of a
// fencing can arrive after the remote node has rebooted and this node has connected to it.
func (l *Node) DetachFencedRemotes() {
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if r := l.remotes[name]; r != nil && !r.handedOver && l.wasFencedUnseen(r) {
			l.detachFenced(r)
		}
	}
}

// wasFencedUnseen reports whether the CIB shows that a remote node has been fenced, although this node still
// considers the remote node connected. This can happen if another partition fences the remote node during a
// network split. This node then misses the fencing result, and its session with the remote node might not have
// timed out yet.
func (l *Node) wasFencedUnseen(r *remote) bool {
	if !r.shown || r.leaving || r.guest {
		return false
	}
	state := l.NodeState(r.name)
	isFenced := document.Get(state, "in_ccm") == "false" && !slices.Contains([]string{"", "0"}, document.Get(state, "node_fenced"))
	return isFenced && document.Get(state, attachmentAttr) == r.id
}

// isContested reports whether another member claims the connection to a remote node, and has not
// recorded that it lost the connection.
func (l *Node) isContested(r *remote) bool {
	return slices.ContainsFunc(l.Holders(r.name), func(n *peer.Node) bool {
		conn := l.HistoryOf(n.UUID(), r.name)
		failure := document.ChildWith(conn, "lrm_rsc_op", "id", r.name+"_last_failure_0")
		hasFailed := failure != nil && status.HistoryInterval(failure) > 0 && status.NewerOp(failure, history.Last(conn)) > 0
		return n.ID != l.Cfg.Self && !hasFailed
	})
}
