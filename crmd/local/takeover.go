// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

// MayMissTakeover reports whether absent nodes could now get quorum from a quorum device, and fence this node by
// waiting for its watchdog. They would have to wait for this node's lease first, so a brief loss of quorum does not
// count.
func (l *Node) MayMissTakeover() bool {
	return l.HaveQuorum && !l.Quorum.Quorate && !l.hasValidLease() && l.AbsentNodesCanGetQuorum() && l.canUseWatchdogs()
}
