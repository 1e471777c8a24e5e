// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// A node whose CIB daemon is unusable withdraws from the cluster, unless all its resources are unmanaged. The node
// cannot see maintenance begin or end during the outage, so the DC tells it which of its resources are managed.

// ReportManagement tells node n which of the resources that it holds are managed. Call it only on the DC, and only if
// the DC's own CIB is current.
func (l *Node) ReportManagement(n *peer.Node, held []wire.HeldResource) {
	if len(held) == 0 {
		return
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return
	}
	unmanaged := l.findUnmanaged(c, n.UUID(), n.Name, held)
	m := &wire.Management{To: n.Member}
	for _, r := range held {
		if unmanaged[r.ID] {
			m.Unmanaged = append(m.Unmanaged, r.ID)
		} else {
			m.Managed = append(m.Managed, r.ID)
		}
	}
	l.Send(&wire.Message{Management: m})
}

// OnManagement records the DC's report of which of this node's resources are managed.
func (l *Node) OnManagement(from messaging.MemberID, m *wire.Management) {
	if from != l.DC || m.To != l.Member {
		return
	}
	l.unmanagedAtDC = map[string]bool{}
	for _, id := range m.Managed {
		l.unmanagedAtDC[id] = false
	}
	for _, id := range m.Unmanaged {
		l.unmanagedAtDC[id] = true
	}
}

// ForgetManagement discards the DC's report. Call it when this node can read the CIB again.
func (l *Node) ForgetManagement() { l.unmanagedAtDC = nil }
