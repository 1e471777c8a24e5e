// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"crypto/sha256"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// InUseAttr is a permanent node attribute that indicates that a remote node might be running resources. The
// controller sets the attribute when it connects to the node. The controller deletes the attribute once the
// connection has been removed from the configuration and the node is known to be idle.
//
// An entry in the nodes section is not enough to show that a remote node is in use, because removed nodes and
// guest nodes can have such entries too.
//
// The attribute's value is the result of [InUseValue] for the node's address.
const InUseAttr = "remote-in-use"

// IsMarkedInUse reports whether the node with the given ID has [InUseAttr] in a CIB. The value does not matter.
func IsMarkedInUse(root *etree.Element, id string) bool { return InUseMark(root, id) != nil }

// InUseValue returns the value of [InUseAttr] for a [ConnectionAddress]. The value is a digest
// of the address, or "true" if the address is empty (unknown).
//
// The attribute has to keep identifying the old machine when the address changes. If it held
// the address itself, an administrator's search and replace in a saved configuration would
// change the attribute too.
func InUseValue(address string) string {
	if address == "" {
		return "true"
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(address)))
}

// RecordedInUseValue returns the value of [InUseAttr] for the node with the given ID, or "" if it has none.
func RecordedInUseValue(root *etree.Element, id string) string {
	return document.Get(InUseMark(root, id), "value")
}

// InUseMark returns the nvpair of [InUseAttr] for the node with the given ID, or nil.
func InUseMark(root *etree.Element, id string) *etree.Element {
	entry := document.ChildWith(document.At(root, "configuration", "nodes"), "node", "id", id)
	for set := range document.Children(entry, "instance_attributes") {
		if mark := document.ChildWith(set, "nvpair", "name", InUseAttr); mark != nil {
			return mark
		}
	}
	return nil
}

// IsAbandoned reports whether the cluster has lost track of a remote node that was still in use. That happens if
// both the node's connection resource and the node's history have been deleted. Any resource might then be running
// on the node, and the cluster cannot probe the node to find out.
func (c *Cluster) IsAbandoned(n *Node) bool {
	return n.Connection == nil && n.HistoryLost(c) && IsMarkedInUse(c.Root, string(n.ID))
}
