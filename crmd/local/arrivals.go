// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/transition/graph"
)

// If live migration is enabled, a node can never be sure that it runs no resources. Another
// node can migrate a resource here before this node has run any action, and this node's CIB
// might be too old to show the migration. A node that seems idle must therefore treat its
// watchdog as if it had running resources. Otherwise the node might survive while the other
// nodes, having waited for the watchdog's timeout, consider it fenced.

// noteMigratableResources sets the resourcesMigrate flag if any resource has allow-migrate enabled. The flag is never
// cleared, because a resource can still arrive after allow-migrate was removed. For example, a migration might already
// be running. Or the option might have been removed in a partition without quorum, so that the other nodes have not
// seen the change.
func (l *Node) noteMigratableResources() {
	for pair := range document.All(document.Resolved(l.Root, document.Child(l.Root, "configuration")), "nvpair") {
		if document.Get(pair, "name") == "allow-migrate" && value.True(document.Get(pair, "value")) {
			l.watchdog.resourcesMigrate = true
			return
		}
	}
}

// noteMigrationOrder prepares for an incoming live migration. It looks for a migrate_to action whose target is either
// this node or a remote node that is connected through this node. Call it for every action that the DC sends to any
// node. Remote connection resources are ignored, because they cannot become active here until this node runs an action
// itself.
func (l *Node) noteMigrationOrder(m *wire.Invoke) {
	a := &m.Action
	if a.Operation != "migrate_to" || a.OfConnection() {
		return
	}
	if target := a.Attr("CRM_meta_migrate_target"); strings.EqualFold(target, l.name) {
		l.watchdog.resourcesMigrate = true // This node's CIB may not show allow-migrate yet.
		l.expectArrival(a)
	} else if r := l.remotes[target]; r != nil {
		r.expectArrival(a)
	}
}

// expectArrival lists a resource as possibly active on the target of its migration. If the
// migration is interrupted, the scheduler then probes the target even if probes are turned
// off. If the target is a remote node, expectArrival also informs that node's executor, which
// keeps the information even if the CIB's status section is lost.
func (l *machine) expectArrival(migrateTo *graph.Action) {
	if migrateTo.Primitive == nil {
		return
	}
	op := history.Operation(migrateTo, "")
	l.history.ExpectArrival(op)
	if l.on != 0 && !l.leaving {
		l.Emit(step.ExpectArrival{On: l.on, Resource: op.Resource})
	}
	if l.mayWriteHistory() {
		l.listActive()
	}
}

// mayMissArrival reports whether a resource could have migrated to this node unnoticed. If so, this node must assume
// that it runs resources. This matters only while the other nodes rely on this node's watchdog.
func (l *Node) mayMissArrival() bool {
	return l.watchdog.resourcesMigrate && (l.wantedTimeout() > 0 || l.watchdog.armed > 0) && !l.isQuorumDown()
}

// isQuorumDown reports whether quorum is lost only because nodes have shut down or been fenced. In that case no other
// partition exists, so no node is waiting for this node's watchdog to fire. Without this check, stopping a cluster one
// node at a time would reset the nodes that are stopped last. An absent node is taken into account only if it is in the
// nodelist or is known to have joined the cluster.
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

// hasJoined reports whether node n is known to have been part of the cluster. Either this controller has seen n,
// or the CIB shows that n joined before this controller started. Only such a node can have begun a migration to
// the local node.
func (l *Node) hasJoined(n *peer.Node) bool {
	return n.Seen || document.Get(l.NodeState(n.UUID()), "expected") == "member"
}
