// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

// DropUnconfirmed removes a resource from the result of [Node.Unconfirmed]. Call it if no result will ever show whether
// the resource is still running.
func (n *Node) DropUnconfirmed(id string) { delete(n.unconfirmed, id) }

// HasOnlyFailed reports whether a resource has no history, was never seen active, and is suspected to be active because
// a probe or stop has failed.
func (n *Node) HasOnlyFailed(id string) bool {
	i := n.instances[id]
	return n.resources[id] == nil && i.Failed && !i.Known()
}
