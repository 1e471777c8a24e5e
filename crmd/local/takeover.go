// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

// MayMissTakeover reports whether absent nodes could now have quorum, and fence this node by waiting for its watchdog.
// They would have to wait for this node's watchdog lease to expire first, so a brief loss of quorum is ignored.
//
// Losing the messaging daemon counts as a loss of quorum, because the daemon may already have quorum again when this
// controller reconnects. A controller that has never had a lease may simply not have connected yet.
func (l *Node) MayMissTakeover() bool {
	lacksQuorum := l.HaveQuorum && !l.Quorum.Quorate || !l.isConnected() && l.lease.until > 0
	return lacksQuorum && !l.hasValidLease() && l.canUseWatchdogs()
}
