// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"slices"
)

// NodePriority returns the total priority of the resources on a cluster node and in its guests.
func (c *Cluster) NodePriority(n *Node) int {
	priority := n.Priority + c.unprobedPriority(n)
	for _, guest := range c.Nodes {
		if guest.IsGuest() && slices.Contains(guest.Connection.Launcher.ActiveOn, n) {
			priority += c.unprobedPriority(guest)
		}
	}
	return priority
}

// unprobedPriority returns the total priority of a node's unprobed resources. It counts the resources that were active
// when a refresh erased their history. As usual, a promoted instance counts one extra point.
func (c *Cluster) unprobedPriority(n *Node) (priority int) {
	for _, id := range n.Unprobed {
		r := cmp.Or(c.FindResource(id, MatchExact), c.FindResource(id+":0", MatchExact))
		if r == nil || r.Priority == 0 || slices.ContainsFunc(n.Running, func(o *Resource) bool { return o.PrintableID() == id }) {
			continue
		}
		priority += int(r.Priority)
		if slices.Contains(n.UnprobedPromoted, id) {
			priority++
		}
	}
	return priority
}
