// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"fmt"
	"strconv"
)

// Cut unplugs the node's network cable, so that its interface loses the carrier.
func (n *Node) Cut() error { return n.lab.hub.setCarrier(n.Name, false) }

// Heal reconnects the node after a call to [Node.Cut] or [Node.Silence].
func (n *Node) Heal() error {
	if err := n.lab.hub.setBridged(n.Name, true); err != nil {
		return err
	}
	return n.lab.hub.setCarrier(n.Name, true)
}

// Silence makes the switch drop all packets to and from the node. The node's interface keeps its carrier.
func (n *Node) Silence() error { return n.lab.hub.setBridged(n.Name, false) }

// Block makes the node drop all packets from another node. The opposite direction is not affected.
func (n *Node) Block(ctx context.Context, from *Node) error {
	return n.Exec(ctx, "nft", "add", "rule", "inet", "lab", "block", "ip", "saddr", from.Address().String(), "drop").Err()
}

// Unblock removes all rules that Block added to the node.
func (n *Node) Unblock(ctx context.Context) error {
	return n.Exec(ctx, "nft", "flush", "chain", "inet", "lab", "block").Err()
}

// Loss makes the node drop a percentage of incoming packets. A percentage of 0 ends the
// packet loss.
func (n *Node) Loss(ctx context.Context, percent int) error {
	if percent < 0 || percent > 100 {
		return fmt.Errorf("lab: packet loss must be between 0 and 100 percent, not %d", percent)
	}
	if err := n.Exec(ctx, "nft", "flush", "chain", "inet", "lab", "lossy").Err(); err != nil || percent == 0 {
		return err
	}
	rule := []string{"nft", "add", "rule", "inet", "lab", "lossy", "iif", "eth0"}
	if percent < 100 {
		rule = append(rule, "numgen", "random", "mod", "100", "<", strconv.Itoa(percent))
	}
	return n.Exec(ctx, append(rule, "drop")...).Err()
}
