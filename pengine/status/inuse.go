// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// InUseAttr is a permanent node attribute of a remote node. The controller sets it when it connects the node, and
// deletes it once the node has no configured connection and is known to run nothing. The node's entry alone does not
// show that resources may run there, because entries outlast removed nodes, and guest nodes can have them too.
const InUseAttr = "remote-in-use"

// IsMarkedInUse reports whether the node with the given ID has [InUseAttr] in a CIB. The value does not matter.
func IsMarkedInUse(root *etree.Element, id string) bool {
	entry := document.ChildWith(document.At(root, "configuration", "nodes"), "node", "id", id)
	for set := range document.Children(entry, "instance_attributes") {
		if document.ChildWith(set, "nvpair", "name", InUseAttr) != nil {
			return true
		}
	}
	return false
}

// IsAbandoned reports whether a remote node has lost both its connection resource and its history before it was emptied
// or fenced. Any resource may be running there, and the node cannot be probed.
func (c *Cluster) IsAbandoned(n *Node) bool {
	return n.Connection == nil && n.HistoryLost(c) && IsMarkedInUse(c.Root, string(n.ID))
}
