// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
)

// This file keeps watchdog fencing safe while resources are unmanaged or in maintenance. Such resources break two
// assumptions. An administrator may start them on a node that the cluster considers idle, and they keep running when
// their node stops its stack.

// unmanagedState records whether the cluster has unmanaged resources.
type unmanagedState struct {
	configured bool // some setting in the configuration can make a resource unmanaged
	recent     bool // resources have been unmanaged since the DC was last idle
	unguarded  bool // resources are active although the watchdog is not armed, and that has been logged
	// unseen holds the IDs of the nodes that have been absent since a cold start, including a time in maintenance mode.
	unseen map[string]bool
}

// noteUnmanagedSettings looks for settings that can make a resource unmanaged. It ignores the rules of
// resources and nodes, because nothing tells this node when such a rule takes effect.
func (l *Node) noteUnmanagedSettings() {
	l.unmanaged.configured = l.Options.Bool("maintenance-mode")
	for pair := range document.All(document.Resolved(l.Root, document.Child(l.Root, "configuration")), "nvpair") {
		on, valid := value.Bool(document.Get(pair, "value"))
		switch document.Get(pair, "name") {
		case "maintenance":
			l.unmanaged.configured = l.unmanaged.configured || valid && on
		case "is-managed":
			l.unmanaged.configured = l.unmanaged.configured || valid && !on
		}
	}
	l.noteUnmanaged()
}

func (l *Node) noteUnmanaged() { l.unmanaged.recent = l.unmanaged.recent || l.mayHaveUnmanaged() }

// mayHaveUnmanaged reports whether any resource in the cluster may be unmanaged.
func (l *Node) mayHaveUnmanaged() bool {
	return l.unmanaged.configured ||
		slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool { return value.True(l.Seen.Attr(n.UUID(), "maintenance")) })
}

// DCIdle handles the DC's announcement that it is idle. By then, it has run the probes that an administrator requested
// before ending a maintenance. A DC without quorum is ignored, because the other nodes may still be in maintenance.
func (l *Node) DCIdle() {
	if l.hasQuorum() && !l.Stale {
		l.unmanaged.recent = l.mayHaveUnmanaged()
	}
}

// mayMissManualStart reports whether this node may run a service that was started by hand, while other nodes rely on its
// watchdog. Nodes that have left cleanly are ignored, so that a cluster can be stopped one node at a time. If a resource
// was unmanaged when they left, they have retracted this node's record; see [Node.retractsOnDeparture]. A fenced
// node has not done so, and counts if a quorum device could give it quorum.
func (l *Node) mayMissManualStart() bool {
	if !l.unmanaged.recent || l.storedRecord(byWatchdog, l.uuid) == recordRetracted && !l.hasQuorum() {
		return false
	}
	mayFence := func(n *peer.Node) bool { return !l.hasDetached(n) && (n.Configured || l.hasJoined(n)) }
	return !l.isConnected() || l.Quorum.Quorate || slices.ContainsFunc(l.possibleRivals(), mayFence) ||
		l.mayHaveDeviceRival(l.receivesWrites)
}

// warnOfUnguardedResources logs that the other nodes may start this node's unmanaged resources too. That is the case while
// they rely on a watchdog that this node has not armed, because it has not had quorum since it started.
func (l *Node) warnOfUnguardedResources() {
	unguarded := !l.watchdog.countsDown() && !l.hasQuorum() && l.unmanaged.recent && l.isReliedOn(byWatchdog) &&
		len(l.possiblyActive()) > 0
	if unguarded && !l.unmanaged.unguarded {
		l.Log(step.Error, "resources are active on this node, which has no quorum and has not armed its watchdog; "+
			"the other nodes may count it as fenced and start them too",
			"remedy", "stop the resources, or let this node join the others before the resources are managed again")
	}
	l.unmanaged.unguarded = unguarded
}

// noteUnseenNodes records which nodes have been absent since a cold start while maintenance mode was on. Their
// self-fencing records prove nothing. Such a node may have left a service running and retracted its records without this
// node's knowledge. It may also lack a stack or quorum, so that nothing guards a service that was started there by hand.
//
// A node is not recorded while it is being fenced, because a fencing that began before the maintenance may still
// complete. A node stays recorded even if a CIB merge turns maintenance mode off, because the other partition may have
// turned it off during this cold start.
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

// wasUnseenInMaintenance reports whether [Node.noteUnseenNodes] has recorded a node. The result is false until the CIB is
// known to be current, because the nodes that this one is joining may have seen that node.
func (l *Node) wasUnseenInMaintenance(n *peer.Node) bool {
	return l.unmanaged.unseen[n.UUID()] && !l.mayLackWrites()
}

// retractsOnDeparture reports whether this controller must retract the watchdog record of node n before it exits. That
// is necessary if too few controllers remain. The nodes that have left would not learn that n has stopped
// its stack, and disarmed its watchdog, while it ran an unmanaged resource.
//
// A node that has been ordered to stop with active resources retracts its own record, but it may do so after this
// controller has left. The record of an older release is left alone, because the remaining controllers would restore it.
func (l *Node) retractsOnDeparture(n *peer.Node) bool {
	stays := func(p *peer.Node) bool { return p.ID != l.Cfg.Self && !l.Record(p).Is(nodes.Stopping) }
	if l.departure == nil || !l.requestsShutdown(l.uuid) || !n.Online() || !stays(n) && !l.Runs(n.UUID()) {
		return false
	}
	votes, _ := l.votesOfControllers(n.ID, stays)
	return l.areTooFew(votes) && l.mayHaveUnmanaged() && l.Speakers.NewestOf(n.Member) >= wire.RecordsSince
}

// awaitsPeerRetraction reports whether a record that this controller may have to retract before it exits is still set.
func (l *Node) awaitsPeerRetraction() bool {
	return slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool {
		return isSet(l.storedRecord(byWatchdog, n.UUID())) && (l.retractsOnDeparture(n) || l.lagsBehindShutdownOrder())
	})
}

// lagsBehindShutdownOrder reports whether the DC's order to shut down has overtaken this node's copy of the CIB. The copy then
// lacks the request to shut down, and may also lack an earlier change such as the beginning of a maintenance.
func (l *Node) lagsBehindShutdownOrder() bool {
	return !l.Stale && l.Record(l.Peers.Get(l.Cfg.Self)).Is(nodes.Stopping) && !l.requestsShutdown(l.uuid)
}

// mayBeRetractedByPeers reports whether departing controllers may have retracted this node's watchdog record. The node must
// not set it again while they can still store that change.
func (l *Node) mayBeRetractedByPeers() bool {
	votes, othersLeave := l.votesOfControllers(l.Cfg.Self, func(p *peer.Node) bool { return !l.requestsShutdown(p.UUID()) })
	return othersLeave && l.areTooFew(votes) && l.mayHaveUnmanaged()
}

// areTooFew reports whether controllers with the given votes can no longer retract a record safely. Either they would lack
// quorum on their own, or the other nodes could have it.
func (l *Node) areTooFew(votes uint32) bool {
	return votes < l.Quorum.Quorum || l.mayHaveQuorumWithout(votes)
}

func (l *Node) requestsShutdown(uuid string) bool { return l.Seen.Attr(uuid, "shutdown") != "" }
