// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"github.com/quorate/quorate/messaging/protocol"
	"github.com/quorate/quorate/messaging/totem"
)

// supportedVersions returns the protocol versions that the node currently supports. The range can
// change each time the node starts, to simulate an upgrade or a downgrade. Every range includes
// version 2, so the nodes are always compatible.
func (n *node) supportedVersions() protocol.Range {
	at := int(n.id) + n.incarnation
	return protocol.Range{Oldest: protocol.Version(1 + at%2), Newest: protocol.Version(2 + at/2%2)}
}

// checkVersion checks that all members of a ring use the same protocol version,
// and that this node supports that version.
func (k *checker) checkVersion(n *node, a *totem.ConfChange) {
	was, known := k.versions[a.Ring]
	k.expect("one version on a ring", !known || was == a.Version, "node %d incarnation %d %v: elsewhere %d", n.id, n.incarnation, a, was)
	k.versions[a.Ring] = a.Version
	r := n.supportedVersions()
	k.expect("one version on a ring", a.Version >= r.Oldest && a.Version <= r.Newest, "node %d incarnation %d %v: it speaks %v", n.id, n.incarnation, a, r)
}

// checkHighestVersion checks that the final ring uses the highest protocol version that
// all nodes support.
func (c *cluster) checkHighestVersion() {
	all := c.nodes[0].supportedVersions()
	for _, n := range c.nodes {
		all = all.And(n.supportedVersions())
	}
	got := c.check.versions[c.nodes[0].ring]
	c.check.expect("highest common version", got == all.Newest, "the ring uses %d: %s", got, c.describe())
}
