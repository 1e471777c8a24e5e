// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

// DropUnconfirmed removes a resource from the list that [Node.Unconfirmed] returns. Call it when an operation
// result has shown whether the resource is still running, or when no such result will ever arrive.
func (n *Node) DropUnconfirmed(id string) {
	delete(n.unconfirmed, id)
}

// HasOnlyFailed reports whether a failed probe or a failed stop is all that this node knows about a resource. Such a
// resource has no operation history, and was never seen running on this node. The resource might nevertheless be
// active, because the failed operation did not show that the resource is stopped.
func (n *Node) HasOnlyFailed(id string) bool {
	i := n.instances[id]
	return n.resources[id] == nil && i.Failed && !i.Known()
}
