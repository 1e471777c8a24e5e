// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps watchdog fencing safe while resources are unmanaged or in maintenance. Such resources break two
// assumptions. An administrator may start them on a node that the cluster considers idle, and they keep running when
// their node stops its stack.

// unmanagedState records whether the cluster has unmanaged resources.
type unmanagedState struct {
	configured bool // some setting in the configuration can make a resource unmanaged
	recent     bool // resources have been unmanaged since the DC was last idle
}

// noteUnmanagedSettings looks for settings that can make a resource unmanaged. It ignores their rules, because a date
// rule can take effect at any time.
func (l *Node) noteUnmanagedSettings() {
	l.unmanaged.configured = false
	for pair := range document.All(document.Resolved(l.Root, document.Child(l.Root, "configuration")), "nvpair") {
		on, valid := value.Bool(document.Get(pair, "value"))
		switch document.Get(pair, "name") {
		case "maintenance", "maintenance-mode":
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
// before ending a maintenance. A DC without quorum does not count, because the other nodes may still be in maintenance.
func (l *Node) DCIdle() {
	if l.hasQuorum() && !l.Stale {
		l.unmanaged.recent = l.mayHaveUnmanaged()
	}
}

// mayMissManualStart reports whether this node may run a service that was started by hand, while other nodes rely on its
// watchdog. Nodes that have left cleanly do not count, so that a cluster can be stopped one node at a time.
func (l *Node) mayMissManualStart() bool {
	mayFence := func(n *peer.Node) bool { return !l.hasDetached(n) && (n.Configured || l.hasJoined(n)) }
	return l.unmanaged.recent && (!l.isConnected() || l.Quorum.Quorate || slices.ContainsFunc(l.possibleRivals(), mayFence))
}

// mayLeaveUnseen reports whether a node runs unmanaged resources while so many other controllers are stopping or stopped
// that they could later have quorum on their own. If it then left too, they would not learn that it has disarmed its
// watchdog. The node therefore retracts its record in advance, and the departing controllers wait for that.
func (l *Node) mayLeaveUnseen(id messaging.NodeID) bool {
	stays := func(p *peer.Node) bool { return l.Seen.Attr(p.UUID(), "shutdown") == "" }
	votes, othersLeave := l.votesOfControllers(id, stays)
	n := l.Peers.Find(id)
	return n != nil && othersLeave && l.mayHaveQuorumWithout(votes) && l.mayHaveUnmanaged() && l.runsUnmanaged(n)
}

// awaitsPeerRetraction reports whether another node has yet to retract its watchdog record; see [Node.mayLeaveUnseen].
func (l *Node) awaitsPeerRetraction() bool {
	return slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool {
		return n.ID != l.Cfg.Self && n.Online() && isSet(l.storedRecord(byWatchdog, n.UUID())) && l.mayLeaveUnseen(n.ID)
	})
}

// runsUnmanaged reports whether the CIB shows an unmanaged resource, other than a fence device, as active on a node.
func (l *Node) runsUnmanaged(n *peer.Node) bool {
	var held []wire.HeldResource
	for r := range document.All(l.NodeState(n.UUID()), "lrm_resource") {
		if agent := history.AgentOf(r); history.MayRun(r) && agent.Class != "stonith" {
			held = append(held, wire.HeldResource{ID: document.ID(r), Agent: agent})
		}
	}
	if len(held) == 0 {
		return false
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return false
	}
	unmanaged := l.findUnmanaged(c, n.UUID(), n.Name, held)
	return slices.ContainsFunc(held, func(r wire.HeldResource) bool { return unmanaged[r.ID] })
}
