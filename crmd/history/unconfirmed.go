// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

// DropUnconfirmed removes a resource from the result of [Node.Unconfirmed].
// Call it if a result has shown whether the resource is still running, or if none ever will.
func (n *Node) DropUnconfirmed(id string) {
	delete(n.unconfirmed, id)
}

// HasOnlyFailed reports whether all that is known about a resource on this node is that a probe or stop failed.
// That is the case if the resource has no operation history and was never seen running. The resource may still be
// active, because the failed operation did not show that it is stopped.
func (n *Node) HasOnlyFailed(id string) bool {
	i := n.instances[id]
	return n.resources[id] == nil && i.Failed && !i.Known()
}
