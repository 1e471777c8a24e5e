// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

// MayMissTakeover reports whether absent nodes could now have quorum, and fence this node by waiting for its watchdog.
// They would have to wait for this node's watchdog lease to expire first, so a brief loss of quorum is ignored.
func (l *Node) MayMissTakeover() bool {
	return l.HaveQuorum && !l.Quorum.Quorate && !l.hasValidLease() && l.canUseWatchdogs()
}
