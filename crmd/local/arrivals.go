// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// A live migration can bring a resource to a node before that node has run any action, and the node's CIB may be too
// old to show the migration. If live migration is enabled, a node therefore can never be sure that it is idle. The
// other nodes treat it as fenced once they have waited for its watchdog, so it must always handle its watchdog as if it
// were running resources.

// noteMigratableResources sets the resourcesMigrate flag if any resource has allow-migrate enabled. The flag is never
// cleared, because the setting may be removed in the middle of a migration, or in a partition without quorum.
func (l *Node) noteMigratableResources() {
	for pair := range document.All(document.Child(l.Root, "configuration"), "nvpair") {
		if document.Get(pair, "name") == "allow-migrate" && value.True(document.Get(pair, "value")) {
			l.watchdog.resourcesMigrate = true
			return
		}
	}
}

// noteMigrationOrder prepares for a migration to this node, or to a remote node whose connection runs here. Call it for
// every action, whichever node is to run it. Remote connection resources are ignored, because they arrive only through
// an action on this node.
func (l *Node) noteMigrationOrder(m *wire.Invoke) {
	a := &m.Action
	if a.Operation != "migrate_to" || a.OfConnection() {
		return
	}
	if target := a.Attr("CRM_meta_migrate_target"); strings.EqualFold(target, l.name) {
		l.watchdog.resourcesMigrate = true // This node's CIB may not show allow-migrate yet.
		l.expectArrival(a.Primitive)
	} else if r := l.remotes[target]; r != nil {
		r.expectArrival(a.Primitive)
	}
}

// expectArrival lists a resource as possibly active on the target of its migration. If the migration is interrupted,
// the scheduler then probes the target even if probes are turned off.
func (l *machine) expectArrival(rsc *graph.Primitive) {
	if rsc == nil {
		return
	}
	l.history.ExpectArrival(rsc.ID)
	if l.mayWriteHistory() {
		l.listActive()
	}
}

// mayMissArrival reports whether a resource could migrate to this node unnoticed while the other nodes rely on this
// node's watchdog.
func (l *Node) mayMissArrival() bool {
	return l.watchdog.resourcesMigrate && (l.wantedTimeout() > 0 || l.watchdog.armed > 0) && !l.isQuorumDown()
}

// isQuorumDown reports whether quorum is lost and all absent nodes have shut down or been fenced. No other partition
// can then be waiting for this node's watchdog. This case is recognized so that the last nodes are not reset when a
// cluster is stopped one node at a time. A node that only the CIB lists is ignored, unless it is known to have joined.
func (l *Node) isQuorumDown() bool {
	counts := func(n *peer.Node) bool { return n.Configured || l.hasJoined(n) }
	return l.isConnected() && !l.Quorum.Quorate && !slices.ContainsFunc(l.possibleRivals(), counts)
}

// mayHaveOtherPartition reports whether some node outside the ring has neither shut down nor been fenced.
func (l *Node) mayHaveOtherPartition() bool { return len(l.possibleRivals()) > 0 }

// possibleRivals returns the nodes outside the ring that have neither shut down nor been fenced.
func (l *Node) possibleRivals() []*peer.Node {
	return slices.DeleteFunc(l.clusterNodes(), func(n *peer.Node) bool { return n.Ring || l.Record(n).ExpectedDown() })
}

// hasJoined reports whether this controller has seen a node, or the CIB shows that the node joined before this
// controller started. Only such a node can have begun a migration to this one.
func (l *Node) hasJoined(n *peer.Node) bool {
	return n.Seen || document.Get(l.NodeState(n.UUID()), "expected") == "member"
}
