// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// This file makes other actions wait for the probes on remote and guest nodes. Pacemaker instead
// delays such a probe until the node's connection has moved or restarted. In the meantime,
// Pacemaker treats the unprobed resource as stopped.
//
// For compatibility, the orderings in this file are omitted for a CIB that comes from Pacemaker.

// canProbeAtOnce reports whether n is a remote or guest node with a working connection. Such a node
// is probed before its connection moves or restarts. Other actions can then wait for those probes
// without creating an ordering cycle.
func (s *scheduler) canProbeAtOnce(n *node) bool {
	conn := n.Connection
	if conn == nil || n.Unclean || n.RemoteReset || len(conn.ActiveOn) != 1 {
		return false
	}
	if conn.Any(status.Failed|status.StartPending) || conn.PendingAction != "" || conn.HandedTo != nil {
		return false
	}
	if l := conn.Launcher; l != nil && (l.Is(status.Failed) || len(l.ActiveOn) == 0) {
		return false
	}
	holder := conn.ActiveOn[0]
	return holder.Online && !holder.Unclean && !holder.Pending && s.c.IsRunByQuorate()
}

// probeBeforeDisconnecting makes the stop or migration of a connection wait for the probes that
// use the connection.
func (s *scheduler) probeBeforeDisconnecting() {
	for _, probe := range s.actions {
		if !probe.is(beforeReconnect) || !probe.belongsInGraph() {
			continue
		}
		for _, a := range s.of[probe.node.Connection].actions {
			if a.task == taskStop || a.task == taskMigrateTo {
				order(probe, a, relOrdered)
			}
		}
	}
}

// probeBeforePromoting makes the promotion of a clone instance wait for the clone's probes on
// remote nodes that are not connected yet. Another instance may already be promoted on such a node.
// The ordering is omitted if the node's connection itself waits for the promotion.
func (s *scheduler) probeBeforePromoting() {
	probes := map[*rsc][]*action{}
	for _, a := range s.actions {
		if a.rsc != nil && a.isProbe() && a.belongsInGraph() && a.node.Remote && !a.is(beforeReconnect) {
			probes[a.rsc.top()] = append(probes[a.rsc.top()], a)
		}
	}
	if len(probes) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	for _, a := range s.actions {
		if a.task != taskPromote || a.is(pseudo) || !a.belongsInGraph() {
			continue
		}
		for _, probe := range probes[a.rsc.top()] {
			if !s.dependsOn(probe, a, map[*action]bool{}) {
				order(probe, a, relOrdered)
			}
		}
	}
}

// dependsOn reports whether the first action waits for the second, directly or indirectly. Unlike
// [scheduler.waitsFor], it also considers paths through migration actions.
func (s *scheduler) dependsOn(a, other *action, seen map[*action]bool) bool {
	if a == other {
		return true
	}
	if seen[a] || !a.belongsInGraph() {
		return false
	}
	seen[a] = true
	for _, in := range a.before {
		input := *in // isRequiredInput may clear the relation
		if s.isRequiredInput(a, &input) && s.dependsOn(in.action, other, seen) {
			return true
		}
	}
	return false
}
