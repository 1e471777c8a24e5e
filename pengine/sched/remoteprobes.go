// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file makes the probes on remote and guest nodes run early, and makes other actions wait
// for them. Pacemaker delays such a probe until the node's connection has moved or restarted,
// and treats the unprobed resource as stopped in the meantime.
//
// For compatibility, the orderings in this file are omitted for a CIB that comes from
// Pacemaker.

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

// mayHideResources reports whether a disconnected remote node may be running resources that are missing
// from its history. That can happen if a refresh erased the history just before the connection was
// lost. Such a node is probed when it reconnects, or fenced if it cannot reconnect. If fencing is
// disabled, the node counts as down as soon as its connection has failed.
func (s *scheduler) mayHideResources(n *node) bool {
	if !n.RemoteInUse || n.Online && !isStranded(n) || n.Unclean {
		return false
	}
	if !s.c.Options.FencingEnabled && n.Connection.Any(status.Failed|status.ConnectFailed) {
		return false
	}
	return slices.ContainsFunc(s.rscs, func(r *rsc) bool { return r.mayBeActiveOn(n) })
}

// hasMissedReconnection reports whether a remote node must be fenced as soon as one connection attempt has failed.
// Two conditions must hold. First, the node might be running resources that are missing from its history. Second,
// the settings might let the cluster retry the connection forever.
func (s *scheduler) hasMissedReconnection(n *node) bool {
	conn := n.Connection
	if conn == nil || !s.mayRetryForever(conn) || !conn.Is(status.Failed) || !conn.Is(status.ConnectFailed) {
		return false
	}
	return s.c.Options.FencingEnabled && !n.Maintenance && s.mayHideResources(n)
}

// mayRetryForever reports whether the cluster might keep trying to start a resource although every start fails.
// Normally, failed starts eventually ban the resource from all nodes. Such a ban is not guaranteed if failures expire,
// or if the settings keep a failure from causing a ban. Failures expire if failure-timeout or reconnect_interval is
// set.
func (s *scheduler) mayRetryForever(r *status.Resource) bool {
	return r.FailureTimeoutMS > 0 || r.ReconnectMS > 0 || r.MigrationThreshold == 0 || !s.c.Options.StartFailureIsFatal
}

// isStranded reports whether a remote node is unreachable because its connection is unmanaged and the
// cluster node that hosts the connection is lost. The remote node still appears online until that
// cluster node has been fenced.
func isStranded(n *node) bool {
	works := func(holder *node) bool { return holder.Online && !holder.Unclean }
	return !n.Connection.Is(status.Managed) && !slices.ContainsFunc(n.Connection.ActiveOn, works)
}

// mayBeActiveOn reports whether r or one of its descendants might be running on the remote node n. That is the
// case if the resource can be probed on n, and the history of n does not show the resource as stopped.
func (r *rsc) mayBeActiveOn(n *node) bool {
	switch {
	case r.isExcludedFromRemote(n):
		return false
	case r.bundle != nil:
		return slices.ContainsFunc(r.bundle.replicas, func(rep *replica) bool {
			return rep.container.mayBeActiveOn(n) || rep.ip != nil && rep.ip.mayBeActiveOn(n)
		})
	case r.Variant != status.Primitive:
		return slices.ContainsFunc(r.children, func(k *rsc) bool { return k.mayBeActiveOn(n) })
	}
	return r.isDiscoverable(n) && !r.s.c.IsRecordedStopped(r.Resource, n)
}

// isUnreachable reports whether a disconnected remote node is in maintenance and may be running resources that are
// missing from its history. Because of the maintenance, the node can be neither probed nor fenced.
func (s *scheduler) isUnreachable(n *node) bool {
	return s.c.Options.FencingEnabled && n.Maintenance && s.mayHideResources(n)
}

// blockHiddenResources handles a remote node that is disconnected and in maintenance. If a resource may
// be running there, its starts and promotions on other nodes are blocked.
func (s *scheduler) blockHiddenResources(n *node) {
	if !s.isUnreachable(n) {
		return
	}
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.knownOn(n) || !r.mayBeActiveOn(n) {
				continue
			}
			for _, a := range r.activations() {
				a.clear(runnable)
				s.warnOfBlock("resources that may be running on remote node " + n.Name +
					" are blocked until it is connected, or until its maintenance ends")
			}
		}
	}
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

// demoteBeforeDisconnecting makes the stop of a remote node's connection wait for the demotions on that node. If
// the connection stopped during a demotion, the demotion would count as failed although the agent would still be
// running. The ordering is omitted if the demotion itself waits for the connection to restart.
func (s *scheduler) demoteBeforeDisconnecting() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	for _, a := range s.actions {
		if a.task != taskDemote || a.node == nil || a.is(pseudo) || !a.belongsInGraph() {
			continue
		}
		if a.node.IsRemote() && a.node.Connection != nil {
			s.holdUntil(a, s.of[a.node.Connection].findTask(taskStop, nil, false))
		}
	}
}

// probeBeforePromoting makes the promotion of a clone instance wait for the clone's probes on
// remote nodes that are not connected yet. Another instance may already be promoted on such a node.
// In a bundle, the probes of the containers count too.
// The ordering is omitted if the node's connection itself waits for the promotion.
func (s *scheduler) probeBeforePromoting() {
	probes := map[*rsc][]*action{}
	for _, a := range s.actions {
		if a.rsc != nil && a.isProbe() && a.belongsInGraph() && a.node.Remote && !a.is(beforeReconnect) {
			owner := cmp.Or(a.rsc.containedResource(), a.rsc).top()
			probes[owner] = append(probes[owner], a)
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
