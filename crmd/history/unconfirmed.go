// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

// DropUnconfirmed removes a resource from the result of [Node.Unconfirmed]. Call it if no result will ever show whether
// the resource is still running.
func (n *Node) DropUnconfirmed(id string) { delete(n.unconfirmed, id) }
