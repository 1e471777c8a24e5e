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
)

// A live migration puts a resource on a node without any action of that node, and the node's CIB may be
// too old to show it. Where resources can migrate, a node therefore never knows that it is idle. It must
// treat its watchdog as if it held resources, because the other nodes count their wait as a fencing.

// noteMigratableResources looks for a setting that lets a resource migrate. The result lasts as long as the
// controller, because the setting may be removed during a migration or without quorum.
func (l *Node) noteMigratableResources() {
	for pair := range document.All(document.Child(l.Root, "configuration"), "nvpair") {
		if document.Get(pair, "name") == "allow-migrate" && value.True(document.Get(pair, "value")) {
			l.watchdog.resourcesMigrate = true
			return
		}
	}
}

// noteMigrationOrder covers a resource that became migratable after this node's CIB was last updated. It must
// be called for the orders to all nodes. A connection to a remote node moves only through its target's action.
func (l *Node) noteMigrationOrder(m *wire.Invoke) {
	if a := &m.Action; a.Operation == "migrate_to" && !a.OfConnection() && strings.EqualFold(a.Attr("CRM_meta_migrate_target"), l.name) {
		l.watchdog.resourcesMigrate = true
	}
}

// mayMissArrival reports whether a resource could arrive unnoticed while the other nodes rely on this node's watchdog.
func (l *Node) mayMissArrival() bool {
	return l.watchdog.resourcesMigrate && (l.wantedTimeout() > 0 || l.watchdog.armed > 0) && !l.isQuorumDown()
}

// isQuorumDown reports whether quorum is lost and every node outside the ring has shut down or been fenced. No other
// partition can then be waiting for this node's watchdog, so stopping a cluster node by node resets no machine.
func (l *Node) isQuorumDown() bool {
	return l.isConnected() && !l.Quorum.Quorate && !l.mayHaveOtherPartition()
}

// mayHaveOtherPartition reports whether some node outside the ring has neither shut down nor been fenced.
func (l *Node) mayHaveOtherPartition() bool {
	return slices.ContainsFunc(l.Peers.All(), func(n *peer.Node) bool { return !n.Ring && !l.Record(n).ExpectedDown() })
}
