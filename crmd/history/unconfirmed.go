// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

// DropUnconfirmed removes a resource from the result of [Node.Unconfirmed]. Call it if no result will ever show whether
// the resource is still running.
func (n *Node) DropUnconfirmed(id string) { delete(n.unconfirmed, id) }

// HasOnlyFailed reports whether a failed probe or stop is the only reason to think that a resource may be active. Such
// a resource has no history and was never seen active.
func (n *Node) HasOnlyFailed(id string) bool {
	i := n.instances[id]
	return n.resources[id] == nil && i.Failed && !i.Known()
}
