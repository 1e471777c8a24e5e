// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"net"
	"net/netip"
)

// Dial connects to a TCP port of a node. The connection originates inside the lab's network.
func (l *Lab) Dial(ctx context.Context, n *Node, port uint16) (net.Conn, error) {
	return l.hub.dial(ctx, "tcp", netip.AddrPortFrom(n.Address(), port).String())
}
