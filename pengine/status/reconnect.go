// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// canReconnect reports whether a guest lost its connection without any failure while its container
// kept running. That happens when the guest's remote daemon is restarted in maintenance mode: the
// host then stops the connection without an order from the DC.
func (c *Cluster) canReconnect(n *Node) bool {
	if c.noReconnect || !n.IsGuest() || n.RemoteFenced || n.RemoteReset {
		return false
	}
	conn, container := n.Connection, n.Connection.Launcher
	if conn.Role != RoleStopped || conn.Is(Failed) || !conn.Is(Managed) {
		return false
	}
	if container.Role != RoleStarted || container.Is(Failed) || len(container.ActiveOn) != 1 {
		return false
	}
	host := container.ActiveOn[0]
	ops, _, stop := SortedHistory(c.History(host.Name, conn.ID))
	if !host.Online || host.Unclean || stop < 0 || document.Get(ops[stop], SequenceAttr) == "" {
		return false
	}
	key, err := graph.ParseKey(document.Get(ops[stop], "transition-key"))
	return err == nil && key.TransitionID == -1 && n.hasActiveHistory(c)
}
