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
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/pengine/status"
)

// This file checks a remote node against what the cluster knows about it.

// resourcesAfterCutOff returns the resources that a remote node still runs although the cluster has given them up. A fence device
// has then only revoked the node's access to storage. Connecting to it would disturb the copies that were recovered elsewhere.
func (l *Node) resourcesAfterCutOff(r *remote, snap lrmd.Snapshot) (names []string) {
	if r.guest || !l.MentionsUnfencing || !l.Roll.IsAccountedFor(r.id) {
		return nil
	}
	for _, i := range snap.Instances {
		if i.Known() && !i.Disowned && i.Agent.Class != "stonith" && !l.Roll.Has(r.id, hold.Hold{Resource: i.Resource}) {
			names = append(names, i.Resource)
		}
	}
	return names
}

// compareRemotes rewrites the state of each attached remote node that is out of date in the CIB.
func (l *Node) compareRemotes() {
	l.restoreNodeEntries()
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		r, state := l.remotes[name], l.NodeState(name)
		switch {
		case !r.live:
		case len(r.held) == 0 && l.isContested(r):
			// After a split, two nodes claim the connection until one notices that it has lost its session.
			l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
		case r.shown && document.Get(state, "in_ccm") == "true" && document.Get(state, "node_fenced") == "0" &&
			history.Same(document.Child(state, "lrm"), r.history.LRM()):
		default:
			l.writeRemoteState(r)
		}
	}
}

// NoteStatusChange repairs the state of an attached remote node that a late write of its former holder has marked as disconnected.
func (l *Node) NoteStatusChange() {
	for name, r := range l.remotes { // any order
		if r.live && r.shown && (document.Get(l.NodeState(name), "in_ccm") != "true" || !l.HasHistory(name)) {
			l.compareRemotesSoon()
			return
		}
	}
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

// compareRemotesSoon arranges a call of [Node.compareRemotes] after a member has joined. That member might still
// believe that it holds one of this node's remote connections, and might overwrite the remote node's history.
func (l *Node) compareRemotesSoon() {
	if len(l.remotes) > 0 {
		l.Emit(step.SetTimer{Name: timerCompare, At: l.Now.Mono + compareAfter})
	}
}
