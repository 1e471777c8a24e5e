// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps watchdog fencing safe while resources are unmanaged or in maintenance. Watchdog fencing normally
// assumes that an idle node runs no services, and that a node stops its services before it stops its cluster
// stack. Unmanaged resources break both assumptions: an administrator can start them on a node that the cluster
// considers idle, and they keep running when the cluster stack stops.

// unmanagedState records whether the cluster has unmanaged resources.
type unmanagedState struct {
	configured bool // some setting in the configuration can make a resource unmanaged
	recent     bool // some resource was unmanaged at some time after the DC was last idle
	unguarded  bool // resources are active although the watchdog is not armed, and that has been logged
	// peersSawNone is set if no resource was unmanaged when this controller last had quorum.
	peersSawNone bool
	// The field "unseen" holds the IDs of the nodes that have been absent ever since a cold start. A node is
	// included only if maintenance mode was on at some point during its absence.
	unseen map[string]bool
}

// noteUnmanagedSettings records whether the configuration has any setting that can make a resource unmanaged. A
// resource's or node's setting can be conditional on a rule. Such a setting is treated as always in effect, because
// this node is not notified when the rule begins to apply. Likewise, stop-orphan-resources=false is treated as such a
// setting even if there is no orphan.
func (l *Node) noteUnmanagedSettings() {
	l.unmanaged.configured = l.Options.Bool("maintenance-mode") || !l.Options.Bool("stop-orphan-resources") ||
		status.HasUnmanagingSetting(l.Root)
	l.noteUnmanaged()
}

// noteUnmanaged updates the facts on which [Node.mayMissManualStart] depends.
func (l *Node) noteUnmanaged() {
	u, hasUnmanaged := &l.unmanaged, l.mayHaveUnmanaged()
	u.recent = u.recent || hasUnmanaged
	if l.hasQuorum() {
		u.peersSawNone = !hasUnmanaged
	}
}

// mayHaveUnmanaged reports whether any resource in the cluster may be unmanaged.
func (l *Node) mayHaveUnmanaged() bool {
	return l.unmanaged.configured ||
		slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool { return value.True(l.Seen.Attr(n.UUID(), "maintenance")) })
}

// DCIdle handles the announcement that the DC is idle. If no resource is unmanaged any longer, this node stops assuming
// that an administrator might have started services by hand. That is safe, because the DC probes the resources when
// the maintenance ends, and an idle DC has finished those probes. The announcement is ignored if this
// partition has no quorum, because the nodes in the other partition might still be in maintenance.
func (l *Node) DCIdle() {
	l.endFirstProbes()
	if l.hasQuorum() && !l.Stale {
		l.unmanaged.recent = l.mayHaveUnmanaged()
	}
}

// mayMissManualStart reports whether this node might be running a service that was started outside the cluster,
// while other nodes rely on this node's watchdog.
//
// A peer that has left cleanly is assumed not to rely on this node's watchdog, so that a cluster can be stopped one
// node at a time. The assumption is safe because a leaving peer retracts this node's self-fencing record if any
// resource is unmanaged; see [Node.retractsOnDeparture]. A fenced peer has had no chance to retract the record. Such a
// peer is therefore assumed to rely on this node's watchdog if the peer could get quorum without this node.
//
// If this node is merely waiting for its first probes, only the peers that it has lost count. The probes normally end
// long before other nodes could start, get quorum and fence it.
func (l *Node) mayMissManualStart() bool {
	isRetracted := l.storedRecord(byWatchdog, l.uuid) == recordRetracted && !l.hasQuorum()
	if isRetracted || !l.unmanaged.recent && !l.awaitsFirstProbe() {
		return false
	}
	mayFence := func(n *peer.Node) bool {
		return !l.hasDetached(n) && (l.hasJoined(n) || n.Configured && l.unmanaged.recent)
	}
	if !l.isConnected() || l.Quorum.Quorate || slices.ContainsFunc(l.possibleRivals(), mayFence) {
		return true
	}
	return l.unmanaged.recent && (l.mayHaveDeviceRival(l.receivesWrites) || l.mayHaveFencedRival())
}

// mayHaveFencedRival reports whether a fenced peer could return and get quorum together with the other absent nodes.
// That matters only if resources were unmanaged when this partition lost quorum, because the absent nodes then have that
// configuration.
func (l *Node) mayHaveFencedRival() bool {
	isFenced := func(n *peer.Node) bool { return !n.Ring && l.wasFenced(n) }
	return !l.unmanaged.peersSawNone && l.mayHaveQuorumWithout(l.Quorum.TotalVotes) && slices.ContainsFunc(l.clusterNodes(), isFenced)
}

// warnOfUnguardedResources logs an error if the other nodes might start a second copy of this node's unmanaged
// resources. That risk exists if the other nodes rely on this node's watchdog but the watchdog is not armed. The
// watchdog stays unarmed if this node has never had quorum since it started.
func (l *Node) warnOfUnguardedResources() {
	unguarded := !l.watchdog.countsDown() && !l.hasQuorum() && l.unmanaged.recent && l.isReliedOn(byWatchdog) &&
		len(l.possiblyActive()) > 0
	if unguarded && !l.unmanaged.unguarded {
		l.Log(step.Error, "resources are active on this node, which has no quorum and has not armed its watchdog; "+
			"the other nodes might count this node as fenced and start the same resources",
			"remedy", "stop the resources, or let this node join the cluster before the resources are managed again")
	}
	l.unmanaged.unguarded = unguarded
}

// noteUnseenNodes maintains the list of nodes that have been absent ever since a cold start.
// It adds nodes only while maintenance mode is on. The self-fencing records of a listed node
// cannot be trusted, for two reasons:
//
//   - The absent node might have left the cluster with a service still running, and retracted its records without this
//     node's knowledge.
//   - An administrator might have started a service there by hand. No watchdog protects that service if the absent
//     node has no running cluster stack or no quorum.
//
// A node is not added to the list while it is being fenced. This lets a fencing complete if it began before the
// maintenance. A node stays on the list even if a CIB merge turns maintenance mode off, because the other partition
// might have been in maintenance earlier during this cold start.
func (l *Node) noteUnseenNodes() {
	for _, n := range l.Peers.All() {
		switch id := n.UUID(); {
		case !l.Record(n).Is(nodes.Unknown, nodes.Pending) || l.HasHistory(id) || l.ShowsFenced(n):
			delete(l.unmanaged.unseen, id)
		case l.Options.Bool("maintenance-mode") && !l.Fences.TakesDown(n.Name):
			l.unmanaged.unseen[id] = true
		}
	}
}

// wasUnseenInMaintenance reports whether [Node.noteUnseenNodes] has recorded node n. The result is false until the
// CIB is known to be current, because this node might be joining a partition that has seen n.
func (l *Node) wasUnseenInMaintenance(n *peer.Node) bool {
	return l.unmanaged.unseen[n.UUID()] && !l.mayLackWrites()
}

// retractsOnDeparture reports whether this controller, before it exits, must retract the watchdog self-fencing record
// of node n. That is necessary if too few controllers would remain to retract the record later. Without the retraction,
// node n could later stop its cluster stack and disarm its watchdog while an unmanaged resource keeps running. The
// nodes that have already left cannot learn of this, and would keep relying on the watchdog of n.
//
// The result can be true even if node n is itself shutting down with active resources. Node n
// then retracts its own record, but might do so only after this controller has left.
func (l *Node) retractsOnDeparture(n *peer.Node) bool {
	stays := func(p *peer.Node) bool { return p.ID != l.Cfg.Self && !l.Record(p).Is(nodes.Stopping) }
	if l.departure == nil || !l.requestsShutdown(l.uuid) || !n.Online() || !stays(n) && !l.Runs(n.UUID()) {
		return false
	}
	votes, _ := l.votesOfControllers(n.ID, stays)
	return l.areTooFew(votes) && l.mayHaveUnmanaged()
}

// awaitsPeerRetraction reports whether this controller has to delay its exit in order to retract a node's
// self-fencing record for the watchdog. That is the case if the record is still set and this controller might be
// responsible for retracting it; see [Node.retractsOnDeparture].
func (l *Node) awaitsPeerRetraction() bool {
	return slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool {
		return isSet(l.storedRecord(byWatchdog, n.UUID())) && (l.retractsOnDeparture(n) || l.lagsBehindShutdownOrder())
	})
}

// lagsBehindShutdownOrder reports whether the DC's shutdown order has overtaken this node's copy of the CIB. That is
// the case if the order has arrived but the copy does not show this node's shutdown request yet. The copy is then out
// of date, and might also lack an earlier change, such as the beginning of a maintenance.
func (l *Node) lagsBehindShutdownOrder() bool {
	return !l.Stale && l.Record(l.Peers.Get(l.Cfg.Self)).Is(nodes.Stopping) && !l.requestsShutdown(l.uuid)
}

// mayBeRetractedByPeers reports whether peers that are shutting down might have retracted this node's self-fencing
// record for the watchdog; see [Node.retractsOnDeparture]. If so, this node must not set the record again yet. The
// retraction must still be in the peers' copies of the CIB when they leave. This node therefore waits until its writes
// can no longer reach those peers.
func (l *Node) mayBeRetractedByPeers() bool {
	votes, othersLeave := l.votesOfControllers(l.Cfg.Self, func(p *peer.Node) bool { return !l.requestsShutdown(p.UUID()) })
	return othersLeave && l.areTooFew(votes) && l.mayHaveUnmanaged()
}

// areTooFew reports whether a set of controllers is too small to retract a self-fencing record safely. The
// argument is the total number of votes of those controllers. The set is too small if it lacks quorum on its own,
// or if the nodes outside the set could have quorum.
func (l *Node) areTooFew(votes uint32) bool {
	return votes < l.Quorum.Quorum || l.mayHaveQuorumWithout(votes)
}

func (l *Node) requestsShutdown(uuid string) bool { return l.Seen.Attr(uuid, "shutdown") != "" }
