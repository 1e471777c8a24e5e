// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

// MayMissTakeover reports whether another partition could now have quorum and be fencing this node by watchdog,
// without this node's knowledge. A brief loss of quorum is ignored, because the other partition must first wait
// for this node's watchdog lease to expire.
//
// A lost connection to the messaging daemon counts as a loss of quorum, because the node could lose and regain quorum
// unnoticed while it is disconnected. However, a controller that has never had a lease might just be starting, so its
// lack of a connection is ignored.
func (l *Node) MayMissTakeover() bool {
	lacksQuorum := l.HaveQuorum && !l.Quorum.Quorate || !l.isConnected() && l.lease.until > 0
	return lacksQuorum && !l.hasValidLease() && l.canUseWatchdogs()
}
