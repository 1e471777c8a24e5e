// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// InUseAttr is a permanent node attribute that marks a remote node as possibly running resources. The controller sets
// it when it connects to the node. It deletes the attribute once the connection has been removed from the
// configuration and the node is known to be idle. The node's entry in the nodes section cannot serve this purpose,
// because removed nodes and guest nodes can have entries too.
//
// The value is the [ConnectionAddress] of the node's machine, or "true" if that is unknown.
const InUseAttr = "remote-in-use"

// IsMarkedInUse reports whether the node with the given ID has [InUseAttr] in a CIB. The value does not matter.
func IsMarkedInUse(root *etree.Element, id string) bool { return inUseMark(root, id) != nil }

// AddressInUse returns the address in the [InUseAttr] of the node with the given ID, or "" if there is none.
func AddressInUse(root *etree.Element, id string) string {
	if address := document.Get(inUseMark(root, id), "value"); address != "true" {
		return address
	}
	return ""
}

func inUseMark(root *etree.Element, id string) *etree.Element {
	entry := document.ChildWith(document.At(root, "configuration", "nodes"), "node", "id", id)
	for set := range document.Children(entry, "instance_attributes") {
		if mark := document.ChildWith(set, "nvpair", "name", InUseAttr); mark != nil {
			return mark
		}
	}
	return nil
}

// IsAbandoned reports whether the cluster has lost track of a remote node that was still in use: its connection
// resource has been deleted, and its history is gone. Any resource may be running on the node, and the node cannot be
// probed.
func (c *Cluster) IsAbandoned(n *Node) bool {
	return n.Connection == nil && n.HistoryLost(c) && IsMarkedInUse(c.Root, string(n.ID))
}
